/** Converts chain entries to `--json` documents. It imports only types from schemas.ts, to avoid loading it. */
import { callerFlags } from "../../../advice/spell.ts";
import { reportFor } from "../../queue/chain/report-commands.ts";
import type { Oid } from "../../../git/types.ts";
import { numberOf, type ResultEntry, type TicketEntry } from "../../queue/chain/chain.ts";
import type { Control } from "../../queue/lease/control.ts";
import { holderOf } from "../../queue/lease/held-lock.ts";
import { REASONS, tipOfResult } from "../../lander/loop/result.ts";
import { flagsOf } from "../../clone/outbox/request.ts";
import type { ResultDocument, ShowDocument } from "./schemas.ts";
import type { Snapshot } from "../../queue/chain/snapshot.ts";
import { adviseOnBreakage } from "../../lander/train/broken/advice.ts";

/** The fields which say that a ticket landed without checks. Empty for any other result. */
export function missingChecks(
  { landed, agentq }: ResultEntry["message"],
): Pick<ResultDocument, "unchecked" | "checksIgnored"> {
  if (!landed) return {};
  if (agentq === undefined) return { checksIgnored: true };
  // A result without a tree does not say whether checks ran.
  return agentq.tree && !agentq.verify && !agentq.run ? { unchecked: true } : {};
}

export function documentOfResult({ message }: ResultEntry): ResultDocument {
  const landed = message.landed ?? null;
  const { warnings, accepts, blame, flaky, method, run, skipped, urgent, allowProtected } =
    message.agentq ?? {};
  return {
    schema: "agentq.result/1",
    ticket: message.ticket,
    outcome: landed === null ? "refused" : "landed",
    reason: message.reason,
    candidate: message.candidate,
    landed,
    tip: tipOfResult(message),
    files: message.files ?? [],
    regions: message.regions ?? [],
    report: reportFor(message, callerFlags()),
    lander: message.lander,
    drops: message.agentq?.drops ?? [],
    ...(message.agentq?.number !== undefined && { number: message.agentq.number }),
    ...(message.agentq?.key && { key: message.agentq.key }),
    ...(warnings && { warnings }),
    ...(accepts && { accepts }),
    ...(blame && { blame }),
    ...(message.agentq?.broken && adviseOnBreakage(message.ticket, message.agentq.broken)),
    ...(flaky && { flaky }),
    ...(message.agentq?.flakyTests && { flakyTests: message.agentq.flakyTests }),
    ...(skipped && { skipped }),
    ...missingChecks(message),
    ...(urgent && { urgent }),
    ...(allowProtected && { allowProtected }),
    ...(message.agentq?.approvedBy && { approvedBy: message.agentq.approvedBy }),
    ...(method && { method }),
    ...(run && { machine: run.machine, verified: run.commit }),
  };
}

/** Appends warnings to a document. */
export function withWarnings<T extends { warnings?: string[] | undefined }>(
  document: T,
  more: readonly string[],
): T {
  return more.length === 0
    ? document
    : { ...document, warnings: [...document.warnings ?? [], ...more] };
}

/** The document for a submission that has no result yet. `report` says what it is waiting for, if known. */
export function documentOfQueued(
  { candidate, drops }: { readonly candidate: Oid; readonly drops: readonly string[] },
  ticket: number | null,
  reason: string,
  report = "",
): ResultDocument {
  return {
    schema: "agentq.result/1",
    ticket,
    outcome: "queued",
    reason,
    candidate,
    landed: null,
    tip: null,
    files: [],
    regions: [],
    report,
    lander: null,
    drops: [...drops],
  };
}

/** The expected result of a cancelled ticket whose result has not been recorded yet. */
export function documentOfCancelled(
  what: { readonly candidate: Oid; readonly drops: readonly string[] },
  ticket: number,
): ResultDocument {
  return {
    ...documentOfQueued(
      what,
      ticket,
      REASONS.cancelled,
      "Cancelled. The result is recorded when the ticket reaches the front of the queue.",
    ),
    outcome: "refused",
  };
}

/** The state of a ticket that has no result yet. */
export function stateOfTicket(
  ticket: number,
  snapshot: Snapshot,
  control: Control,
): "pending" | "processing" | "cancelled" {
  if (control.cancelled.includes(ticket)) return "cancelled";
  return ticket === snapshot.next && holderOf(snapshot.lock) !== null ? "processing" : "pending";
}

/** The `show` document: a ticket with its state and result. */
export function documentOfTicket(
  ticket: TicketEntry,
  result: ResultEntry | null,
  snapshot: Snapshot,
  control: Control,
): ShowDocument {
  const { message } = ticket;
  const ours = message.agentq;
  return {
    schema: "agentq.show/1",
    ticket: numberOf(ticket),
    state: result
      ? result.message.landed ? "landed" : "refused"
      : stateOfTicket(numberOf(ticket), snapshot, control),
    candidate: message.candidate,
    submitter: message.submitter,
    submission: ours?.submission ?? null,
    submittedAt: ours?.submittedAt ?? null,
    title: ours?.title ?? null,
    verifyCmd: message.verify_cmd ?? null,
    verifyTimeout: message.verify_timeout ?? null,
    check: message.check ?? null,
    drops: ours?.drops ?? [],
    ...flagsOf(ours),
    commit: ticket.oid,
    result: result && {
      ...documentOfResult(result),
      commit: result.oid,
      startedAt: result.message.agentq?.startedAt ?? null,
      endedAt: result.message.agentq?.endedAt ?? null,
      tree: result.message.agentq?.tree ?? null,
      verify: verifyOf(result),
    },
  };
}

function verifyOf(result: ResultEntry): { cmd: string; exit: number | null; ms: number } | null {
  const verify = result.message.agentq?.verify;
  return verify ? { cmd: verify.cmd, exit: verify.exit, ms: verify.ms } : null;
}

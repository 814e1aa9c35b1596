/** Comments on a labelled pull request when its ticket has a result, whichever lander decided it. */
import { reportFor } from "../../../queue/chain/report-commands.ts";
import { AgentqError, isAgentqError } from "../../../../errors.ts";
import { HOSTS } from "../../../../git/hosts.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import { findResult } from "../../../queue/chain/early.ts";
import { REASONS } from "../../../queue/chain/reasons.ts";
import type { Snapshot } from "../../../queue/chain/snapshot.ts";
import { documentOfResult } from "../../../reports/documents/documents.ts";
import { PULL_REFUSED, WITHDRAWN } from "../../../lander/hosts/admission.ts";
import type { Host } from "../../../lander/hosts/host.ts";
import { readHeads } from "../../../lander/hosts/stage-refs.ts";
import type { ResultDocument } from "../../../reports/documents/schemas.ts";
import type { Context } from "../../call/context.ts";
import type { LandingSession } from "../../call/session.ts";
import { type NextStep, resultComment } from "./comment.ts";
import type { Head, LabelRecord, LabelRecords } from "./records.ts";

export interface Route {
  readonly context: Context;
  readonly session: LandingSession;
  readonly host: Host;
  readonly label: string;
  readonly records: LabelRecords;
  /** This process, as tickets name it. */
  readonly submitter: string;
  /** Holds the heads of pull requests. It is opened on first use. */
  repository(): Promise<Repository>;
}

/** Comments if the record's ticket has a result, and deletes the record once its pull request is no longer open. */
export async function settle(
  route: Route,
  record: LabelRecord,
  snapshot: Snapshot,
  isListed: boolean,
): Promise<void> {
  const { context: { signal }, session: { queue }, host, records } = route;
  if (record.ticket === null) {
    // A list of several pages can miss a pull request when another one closes.
    const isOpen = isListed || (await host.pull(record.pull, signal))?.state === "open";
    return isOpen ? undefined : await records.remove(record);
  }
  const entry = await findResult(queue, snapshot, record.ticket, signal);
  if (entry === null) return;
  // The readers of a comment share only the branch with this lander.
  const result = {
    ...documentOfResult(entry),
    report: reportFor(entry.message, queue.flags ?? {}),
  };
  // The queue was deleted and started again, or `purge` has replaced the ticket.
  if (result.candidate !== record.candidate) return void await records.write(record, null);
  const step = await nextStep(route, record, result);
  const commented = await commentOnce(route, record, resultComment(result, step));
  // A head that only lost its approval or its label is queued again.
  if (commented && (step === "approve" || step === "label")) await records.remove(commented);
}

async function nextStep(
  { context: { signal }, session: { queue }, host }: Route,
  record: Head,
  { landed, reason, report }: ResultDocument,
): Promise<NextStep | null> {
  const pull = await host.pull(record.pull, signal);
  if (pull?.state !== "open") return null;
  if (reason === PULL_REFUSED && report.startsWith(WITHDRAWN)) return "label";
  const { head, authored } = await readHeads(queue, pull, signal);
  if (head === landed) return null;
  const lacksApproval = reason === PULL_REFUSED &&
    (await host.review(pull.number, signal)).missing !== null;
  if (lacksApproval) return "approve";
  if (authored !== record.candidate) return "newer";
  return landed !== null || reason === REASONS.nothing ? "close" : "push";
}

/**
 * Returns the new record, or null if another lander comments. The record changes first, so a lander that is killed
 * in between loses the comment. If the host fails, the comment stays due.
 */
export async function commentOnce(
  { context: { signal }, host, records }: Route,
  from: Head | LabelRecord,
  text: string,
): Promise<LabelRecord | null> {
  const claim = await records.write(from, null);
  if (claim === null) return null;
  try {
    await host.comment(from.pull, text, signal);
    return claim;
  } catch (error) {
    signal.throwIfAborted();
    await ("ticket" in from ? records.write(claim, from.ticket) : records.remove(claim));
    const { commentPermission } = HOSTS[host.kind];
    if (commentPermission === undefined || !isAgentqError(error, "forbidden")) throw error;
    const hint = `To comment, the token needs ${commentPermission} too.`;
    throw new AgentqError(error.code, error.message, { cause: error, hint });
  }
}

/**
 * Continues a submission that was recorded earlier: by a process that died, by one that is still running, or
 * offline. It gets exactly one ticket, whichever process delivers it.
 */
import { wasSent } from "../outbox/state.ts";
import { sentTicket, ticketOf, unnotedTicket } from "./find-ticket.ts";
import { pushTicket } from "./push.ts";
import { spell } from "../../../advice/spell.ts";
import { AgentqError, isAgentqError } from "../../../errors.ts";
import { numberOf, type TicketEntry } from "../../queue/chain/chain.ts";
import { findResult } from "../../queue/chain/early.ts";
import {
  type Queue,
  readSnapshot,
  readSnapshotWith,
  type Snapshot,
} from "../../queue/chain/snapshot.ts";
import { REASONS } from "../../queue/chain/reasons.ts";
import { readControl } from "../../queue/lease/control.ts";
import { delivering } from "../outbox/in-flight.ts";
import { differsFromRequest, warnOfLostCheck, withRequest } from "./resubmit.ts";
import type { SubmitRequest } from "./submit-request.ts";
import type { SubmitOptions, Submitted } from "./submit-types.ts";
import { draftOf, isBeingSubmitted, type SubmissionRecord } from "../outbox/submissions.ts";
import { waitForHolder } from "../outbox/wait-for-holder.ts";
import { historyOf } from "../outbox/request.ts";

/**
 * Continues an earlier submission, cooperating with any other process that is delivering it. One without a ticket
 * takes the options of `request`. Returns null if the queue no longer knows it.
 * @throws `submission-busy`
 */
export async function resume(
  queue: Queue,
  snapshot: Snapshot,
  record: SubmissionRecord,
  options: SubmitOptions,
  request?: SubmitRequest,
): Promise<Submitted | null> {
  const { submissions, signal } = options;
  for (const pause = waitForHolder(options); record.ticket === null;) {
    const ticket = await deliver(queue, snapshot, record, options, request)
      .catch((error) => {
        throw withRecordHint(error, record);
      });
    if (ticket) {
      record = { ...record, ticket: numberOf(ticket) };
      // A ticket from an earlier push that succeeded unnoticed may have been cancelled since, so check it below.
      if (numberOf(ticket) <= numberOf(snapshot.queue)) break;
      return { ticket, record, fresh: request !== undefined };
    }
    // Another process holds the submission. Wait for the ticket that it gets.
    const { candidate, submission } = record;
    const now = (await submissions.list({ candidate })).find((one) =>
      one.submission === submission
    );
    if (now === undefined) return null;
    record = now;
    if (record.ticket !== null) break;
    await pause(record);
  }
  const number = record.ticket!;
  // A ticket that is missing from the snapshot may have been created since, by another process or by the delivery of
  // offline submissions.
  const { queue: head } = number > numberOf(snapshot.queue)
    ? await readSnapshotWith(queue, number, signal)
    : snapshot;
  const ticket = await ticketOf(queue, head, record, number, signal);
  if (ticket !== null) {
    const result = (await findResult(queue, snapshot, number, signal))?.message;
    const isCancelled = result
      ? result.reason === REASONS.cancelled
      : (await readControl(queue, snapshot.lock, signal)).cancelled.includes(number);
    const isAnswered = result && !result.landed && request &&
      answers(request, record, result.reason);
    const isUnseen = async () =>
      (await submissions.list({ candidate: record.candidate, reported: false }))
        .some(({ submission }) => submission === record.submission);
    if (isCancelled && !(options.waits && await isUnseen())) {
      options.onNote?.(`ticket ${number} of this commit is cancelled; queuing a new one`);
    } else if (!isAnswered) return { ticket, record, fresh: false };
  }
  // Either the queue was recreated without this ticket, or the ticket will never land.
  await submissions.forget([record]);
  return null;
}

/** True if a request responds to the refusal of `record`, so that it needs a new ticket and not that result. */
function answers(request: SubmitRequest, record: SubmissionRecord, reason: string): boolean {
  // A pull request can gain its approval without a change to the commit.
  if (reason === "pull request refused") return true;
  if (request.allowProtected && !record.allowProtected) return true;
  if (request.restore && !record.restore) return true;
  if (request.includes?.some((oid) => !record.includes?.includes(oid))) return true;
  return request.accepts?.some((id) => !record.accepts?.includes(id)) ?? false;
}

/** Adds the recorded submission (`details.submission`) to an error, with the commands that deliver or withdraw it. */
export function withRecordHint(error: unknown, { submission }: SubmissionRecord): unknown {
  if (!isAgentqError(error) || error.code === "interrupted") return error;
  const deliver = `submit the same commit again or run ${spell("flush")}; it gets only one ticket`;
  const drop = `To withdraw it, run ${spell("flush", { drop: submission })}`;
  // Sending the same push again is pointless until the size limit is raised.
  const ways = error.code === "push-too-large"
    ? `${drop}. If the limit is raised, ${deliver}`
    : `To deliver it, ${deliver}. ${drop}`;
  return new AgentqError(error.code, error.message, {
    cause: error.cause ?? error,
    hint: `${error.hint} The submission ${submission} is recorded in the outbox. ${ways}.`,
    retryable: error.retryable,
    details: { ...error.details, submission },
  });
}

/** Delivers a submission that has no ticket yet. Returns null if another process is delivering it or has done so. */
export async function deliver(
  queue: Queue,
  snapshot: Snapshot,
  wanted: SubmissionRecord,
  options:
    & Pick<SubmitOptions, "clock" | "objects" | "submissions" | "signal">
    & Partial<
      Pick<
        SubmitOptions,
        "me" | "again" | "kept" | "guard" | "beforePush" | "onWarning" | "history"
      >
    >,
  request?: SubmitRequest,
): Promise<TicketEntry | null> {
  return await options.submissions.exclusively(wanted, async (recorded, learn) => {
    let record = recorded;
    assertForBranch(queue, record);
    if (record.ticket !== null) {
      return record.ticket <= numberOf(snapshot.queue)
        ? await queue.chains.find("queue", snapshot.queue!, record.ticket, options.signal)
        : null;
    }
    const { clock, objects, signal } = options;
    const isFirst = !wasSent(record);
    // An earlier attempt may have moved the ref without syncing it to disk.
    if (!isFirst) await queue.origin.sync?.(queue.names.queue);
    // If an earlier push succeeded unnoticed, its ticket stands with the old options.
    const known = await unnotedTicket(queue, snapshot, record, signal);
    if (known) {
      await learn.ticket(numberOf(known));
      return known;
    }
    if (request && (options.again || differsFromRequest(record, request))) {
      // The record keeps its id, so that only one of this push and an earlier one still in flight can create a ticket.
      warnOfLostCheck([record], request, options);
      record = withRequest(record, request, { at: clock.wall(), me: options.me });
    }
    if (options.kept && !record.kept) record = { ...record, kept: true };
    if (isFirst && options.history) record = { ...record, ...historyOf(options.history) };
    // A refusal must leave the record as it was, so that one which was never sent can be withdrawn.
    await options.guard?.(record, snapshot);
    if (isFirst) {
      // Bind the record to this branch even if the origin's HEAD changes, because only this queue can show the push.
      const { names: { branchName: branch }, isDefault = false } = queue;
      await learn.change({ ...record, branch, isDefault, since: snapshot.queueHead, kept: true });
    } else if (record !== recorded) await learn.change(record);
    delivering.add(record.submission);
    const ticket = await pushTicket(queue, snapshot, draftOf(record), {
      clock,
      objects,
      signal,
      beforePush: options.beforePush,
      undo: isFirst ? () => learn.change(record) : undefined,
    }).finally(() => delivering.delete(record.submission));
    await learn.ticket(numberOf(ticket));
    return ticket;
  });
}

/**
 * Another process may have bound a submission for the default branch to a different branch.
 * @throws `submission-busy`
 */
function assertForBranch({ names }: Queue, { branch, submission }: SubmissionRecord): void {
  if (branch === null || branch === names.branchName) return;
  throw new AgentqError(
    "submission-busy",
    `another process has sent the submission ${submission} to ${branch} meanwhile`,
    { hint: "Run the same command again." },
  );
}

/**
 * Deletes a submission that has no ticket. Returns false if it has one, or if another process holds it. `queue` is
 * needed for a submission that may have been pushed.
 */
export async function withdraw(
  queue: Queue | null,
  wanted: SubmissionRecord,
  { submissions, signal }: Pick<SubmitOptions, "submissions" | "signal">,
): Promise<boolean> {
  if (isBeingSubmitted(wanted)) return false;
  const gone = await submissions.exclusively(wanted, async (record, learn) => {
    if (record.ticket !== null) return false;
    if (wasSent(record)) {
      if (queue === null) return false;
      assertForBranch(queue, record);
      const now = await readSnapshot(queue, signal);
      if (await sentTicket(queue, now, record, signal)) return false;
    }
    await learn.nothing();
    return true;
  });
  return gone === true;
}

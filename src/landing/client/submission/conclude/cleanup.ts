/** Deletes finished submissions from the outbox. */
import { ticketOf } from "../../../clone/enqueue/find-ticket.ts";
import { AgentqError } from "../../../../errors.ts";
import { isForQueue, isSame } from "../../../clone/outbox/matching.ts";
import type { Outbox, SubmissionRecord } from "../../../clone/outbox/submissions.ts";
import type { Context } from "../../call/context.ts";
import { type LandingSession, placeOfQueue } from "../../call/session.ts";
import { rememberBranch } from "../../call/branch.ts";

/** Finished records are deleted in one store commit once there are this many. */
const FORGET_AFTER = 16;

/** The number of unreported results that the outbox holds for a queue. */
const MAX_UNREPORTED = 256;

/** Deletes a record whose result was reported, and the older records of the same commit. */
export async function forgetReported(
  context: Context,
  submissions: Outbox,
  session: LandingSession,
  record: SubmissionRecord,
): Promise<void> {
  const { queue } = session;
  const place = placeOfQueue(context, queue);
  const { candidate } = record;
  const earlier = await submissions.list({ candidate, before: record.ticket! }).catch(() => []);
  await forget(context, submissions, [
    record,
    ...earlier.filter((one) => one.candidate === candidate && isSame(one, place)),
  ]);
}

/** Deletes records. A failure is only a notice, because their results stand. */
export async function forget(
  context: Context,
  submissions: Outbox,
  records: readonly SubmissionRecord[],
): Promise<void> {
  try {
    for (const record of records) rememberBranch(context.stateDirectory, record);
    await submissions.forget(records);
  } catch (error) {
    const message = error instanceof AgentqError ? error.message : String(error);
    context.progress.line(`could not delete the submission from the outbox: ${message}`);
  }
}

/**
 * Deletes this queue's finished records when there are many: those that nobody waits for, and the oldest
 * unreported ones. Records in `keep` stay.
 */
export async function pruneOutbox(
  context: Context,
  submissions: Outbox,
  session: LandingSession,
  keep: readonly SubmissionRecord[],
): Promise<void> {
  // A slightly stale count is good enough, because the next submission can prune instead.
  if (submissions.listed() < FORGET_AFTER) return;
  const { queue, snapshot: { queue: head, next } } = session;
  const kept = new Set(keep.map(({ submission }) => submission));
  const place = placeOfQueue(context, queue);
  const finished = async (reported: boolean) =>
    (await submissions.list({ before: next, reported }))
      .filter((record) => isForQueue(record, place) && !kept.has(record.submission));
  const reported = await finished(true);
  const unreported = submissions.listed() > MAX_UNREPORTED ? (await finished(false)) : [];
  const known: SubmissionRecord[] = [];
  for (
    const record of [
      ...reported.length < FORGET_AFTER ? [] : reported,
      ...unreported.slice(0, Math.max(0, unreported.length - MAX_UNREPORTED)),
    ]
  ) {
    // If the number now belongs to another submission, this one was lost. Keep it, so that `status` reports it.
    if (await ticketOf(queue, head, record, record.ticket!, context.signal) !== null) {
      known.push(record);
    }
  }
  if (known.length > 0) await forget(context, submissions, known);
}

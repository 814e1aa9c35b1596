/** Finds a recorded submission's ticket in the queue. */
import { numberOf, type TicketEntry } from "../../queue/chain/chain.ts";
import type { Queue, Snapshot } from "../../queue/chain/snapshot.ts";
import { wasSent } from "../outbox/state.ts";
import type { SubmissionRecord } from "../outbox/submissions.ts";
import { findSubmission } from "./enqueue.ts";

/**
 * The ticket with this number, or null if it does not belong to the submission. An origin that was restored from a
 * backup reuses numbers.
 */
export async function ticketOf(
  queue: Queue,
  head: TicketEntry | null,
  { submission }: Pick<SubmissionRecord, "submission">,
  ticket: number,
  signal?: AbortSignal,
): Promise<TicketEntry | null> {
  if (ticket > numberOf(head)) return null;
  const found = await queue.chains.find("queue", head!, ticket, signal);
  return found.message.agentq?.submission === submission ? found : null;
}

/** The ticket that a push of this record has made unnoticed. Null if there is none. */
export async function sentTicket(
  queue: Queue,
  snapshot: Snapshot,
  record: SubmissionRecord,
  signal?: AbortSignal,
): Promise<TicketEntry | null> {
  if (!wasSent(record)) return null;
  return await findSubmission(queue, snapshot, record.submission, record.since ?? null, signal);
}

/** The ticket of a record that does not know of one. */
export function unnotedTicket(
  queue: Queue,
  snapshot: Snapshot,
  record: SubmissionRecord,
  signal?: AbortSignal,
): Promise<TicketEntry | null> {
  return (wasSent(record) ? sentTicket : recentTicket)(queue, snapshot, record, signal);
}

/** How far back to search for the ticket of a submission whose record says that it was never pushed. */
const RECENT = { tickets: 256, ms: 3_600_000 };

/**
 * Finds the ticket of a submission that seems never to have been pushed, as happens after the state directory is
 * restored from a backup. The search stops at tickets that are an hour older than the submission.
 */
export async function recentTicket(
  queue: Queue,
  snapshot: Snapshot,
  { submission, submittedAt }: SubmissionRecord,
  signal?: AbortSignal,
): Promise<TicketEntry | null> {
  let at = snapshot.queue;
  for (let n = 0; at !== null && n < RECENT.tickets; n++) {
    const its = at.message.agentq;
    if (its?.submission === submission) return at;
    if (its && (its.submittedAt ?? Infinity) < submittedAt - RECENT.ms) return null;
    at = await queue.chains.before("queue", at, signal);
  }
  return null;
}

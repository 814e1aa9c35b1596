/**
 * Lets only one repair of a ticket into the queue. A ticket is pushed only if its task has none that its submitter has
 * not seen. The check reads the snapshot that the push compares and swaps, so it is atomic.
 */
import { AgentqError, isAgentqError } from "../../errors.ts";
import type { Oid } from "../../git/types.ts";
import { numberOf } from "../chain/chain.ts";
import { describeClosing } from "../chain/decision-text.ts";
import { type Closing, isClosing, readDecisions } from "../chain/decisions.ts";
import type { Follows } from "../chain/message-schemas.ts";
import { ticketsFrom } from "../chain/read-ahead.ts";
import type { Queue, Snapshot } from "../chain/snapshot.ts";
import type { Draft } from "../outbox/request.ts";
import { originalOf } from "../tasks/alternatives.ts";

const PAGE = 250;
/** How many finished tickets are searched for the key of a submission that was saved offline. */
const KEY_WINDOW = 1000;

/** Whether another clone has repaired the task or given it up, so that this one's ticket was not queued. */
export const isFenced = (error: unknown): boolean =>
  isAgentqError(error, "task-taken", "task-cancelled");

export async function objectionOfFence(
  queue: Queue,
  snapshot: Snapshot,
  draft: Draft,
  signal?: AbortSignal,
): Promise<AgentqError | null> {
  const { task, follows } = draft;
  if (follows === undefined) return await objectionToKey(queue, snapshot, draft, signal);
  for (let first = follows.last + 1; first <= numberOf(snapshot.queue); first += PAGE) {
    const later = (await ticketsFrom(queue, snapshot, first, PAGE, signal))
      .find(({ message: { agentq } }) =>
        agentq?.task === task || agentq?.follows?.first === follows.first
      );
    if (later === undefined) continue;
    return new AgentqError(
      "task-taken",
      `nothing was queued: task ${follows.first} has just been queued again from elsewhere, as ticket ${
        numberOf(later)
      }`,
      { details: { ticket: numberOf(later) } },
    );
  }
  const closing = await closingOf(queue, snapshot, follows, signal);
  if (closing) {
    return new AgentqError("task-cancelled", `nothing was queued: ${describeClosing(closing)}`);
  }
  // A repair can bring the task its key.
  return draft.keyFreeBelow === undefined
    ? null
    : await objectionToKey(queue, snapshot, draft, signal);
}

/** A key starts only one task. */
async function objectionToKey(
  queue: Queue,
  snapshot: Snapshot,
  { task, key, keyFreeBelow = Math.max(0, snapshot.next - KEY_WINDOW) }: Draft,
  signal?: AbortSignal,
): Promise<AgentqError | null> {
  if (key === undefined) return null;
  for (let first = keyFreeBelow; first <= numberOf(snapshot.queue); first += PAGE) {
    const tickets = await ticketsFrom(queue, snapshot, first, PAGE, signal);
    const ticket = tickets.find(({ message }) =>
      message.agentq?.key === key && message.agentq.task !== task
    )?.message.ticket;
    if (ticket === undefined) continue;
    return new AgentqError(
      "task-taken",
      `nothing was queued: ticket ${ticket} has the key ${JSON.stringify(key)}`,
      { details: { ticket } },
    );
  }
  return null;
}

/** The decision that has ended the task, unless the new ticket revives it. It may name any alternative of the ticket. */
export async function closingOf(
  queue: Queue,
  snapshot: Snapshot,
  { first, last, unlessClosed: ticket }: Follows,
  signal?: AbortSignal,
): Promise<Closing | null> {
  const newest = Math.min(last, numberOf(snapshot.queue));
  if (ticket === undefined || ticket > newest) return null;
  const { decisions } = await readDecisions(queue, snapshot, signal);
  const closings = decisions.filter(isClosing)
    .filter((one) => first <= one.ticket && one.ticket <= newest);
  if (closings.length === 0) return null;

  async function read(number: number): Promise<{ candidate: Oid; original: number }> {
    const { message } = await queue.chains.find("queue", snapshot.queue!, number, signal);
    const original = originalOf({ ticket: number, after: message.agentq?.after })!;
    return { candidate: message.candidate, original };
  }
  const { original } = await read(ticket);
  for (const closing of closings.filter((one) => one.ticket >= original)) {
    const closed = await read(closing.ticket);
    if (closed.original === original && closed.candidate === closing.candidate) return closing;
  }
  return null;
}

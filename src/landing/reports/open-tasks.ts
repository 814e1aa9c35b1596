/** Finds the tasks whose last ticket was refused, and that nobody gave up. It needs only the origin. */
import { numberOf, type TicketEntry } from "../chain/chain.ts";
import { decisionOn, readDecisions } from "../chain/decisions.ts";
import { hasResult } from "../chain/early.ts";
import type { Result, Ticket } from "../chain/messages.ts";
import { REASONS } from "../chain/reasons.ts";
import type { Queue, Snapshot } from "../chain/snapshot.ts";
import { type Finished, pagesFrom } from "./history.ts";

/** How many results `log --open` searches. */
export const OPEN_WINDOW = 1000;

const isDone = ({ landed, reason }: Result): boolean => !!landed || reason === REASONS.nothing;

/** Without a task, nothing records whether a refusal was repaired. An approval is always recorded. */
const mayBeOpen = (result: Result): boolean =>
  !isDone(result) && result.reason !== REASONS.cancelled &&
  (result.agentq?.task !== undefined || result.reason === REASONS.approval);

/** Two tickets that share one of these are attempts at the same work. */
function keysOf({ candidate, agentq }: Ticket): string[] {
  if (agentq?.task !== undefined) return [candidate, `task ${agentq.task}`];
  return agentq?.pr === undefined ? [candidate] : [candidate, `pull request ${agentq.pr}`];
}

/** The tickets from the newest down to number `oldest`. */
async function* ticketsDownTo(
  { chains }: Queue,
  { queue: head }: Snapshot,
  oldest: number,
  signal?: AbortSignal,
): AsyncGenerator<TicketEntry> {
  const count = numberOf(head) - oldest + 1;
  for await (const page of pagesFrom(chains, "queue", head, count, signal)) yield* page;
}

/** The newest later ticket for the same commit, task or pull request. */
export async function successorOf(
  queue: Queue,
  snapshot: Snapshot,
  ticket: Ticket,
  signal?: AbortSignal,
): Promise<Ticket | null> {
  const keys = keysOf(ticket);
  for await (const { message } of ticketsDownTo(queue, snapshot, ticket.ticket + 1, signal)) {
    if (keysOf(message).some((key) => keys.includes(key))) return message;
  }
  return null;
}

/**
 * Selects the last result of each open task.
 * @param finished the newest results of the snapshot, newest first
 */
export async function openAmong(
  queue: Queue,
  snapshot: Snapshot,
  finished: readonly Finished[],
  signal?: AbortSignal,
): Promise<Finished[]> {
  const { from } = await readDecisions(queue, snapshot, signal);
  const done = finished.map(({ result }) => result.message).filter(isDone);
  const doneTasks = new Set(done.flatMap(({ agentq }) => agentq?.task ?? []));
  const doneTickets = new Set(done.map(({ ticket }) => ticket));
  const refused = finished.filter(({ result: { message } }) =>
    message.ticket >= from && mayBeOpen(message) && !doneTasks.has(message.agentq?.task ?? "")
  );
  if (refused.length === 0) return [];

  const byNumber = new Map(refused.map((one) => [numberOf(one.result), one]));
  const laterKeys = new Set<string>();
  const open: Finished[] = [];
  const oldest = numberOf(refused.at(-1)!.result);
  for await (const { message } of ticketsDownTo(queue, snapshot, oldest, signal)) {
    const refusal = byNumber.get(message.ticket);
    // `purge` gives all tickets the same empty candidate, but leaves the real one in the result.
    const keys = keysOf({ ...message, candidate: (refusal?.result.message ?? message).candidate });
    if (refusal && !keys.some((key) => laterKeys.has(key))) {
      if (await decisionOn(queue, snapshot, refusal.result.message, signal) === null) {
        open.push(refusal);
      }
    }
    if (doneTickets.has(message.ticket) || !hasResult(snapshot, message.ticket)) {
      keys.push(...message.agentq?.includes ?? []);
    }
    for (const key of keys) laterKeys.add(key);
  }
  return open;
}

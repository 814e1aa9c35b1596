/** What the queue knows about a candidate's commits. Each part is read only when it is needed. */
import { numberOf } from "../../queue/chain/chain.ts";
import { hasResult, landingsOf } from "../../queue/chain/early.ts";
import { ticketsFrom } from "../../queue/chain/read-ahead.ts";
import { readRemoved } from "../../queue/chain/removed.ts";
import type { Queue, Snapshot } from "../../queue/chain/snapshot.ts";
import { readControl } from "../../queue/lease/control.ts";
import type { Landings, WaitingTicket } from "../types.ts";

/** The landings and the removed commits of a snapshot. */
export function recordsOf(queue: Queue, snapshot: Snapshot, signal?: AbortSignal): Landings {
  return Object.assign(() => landingsOf(queue.chains, snapshot, signal), {
    removed: () => readRemoved(queue.origin, snapshot.removedHead, signal),
  });
}

/** How many of the tickets just before an urgent one are examined. */
const MAX_OVERTAKEN = 1024;

/** The ordinary tickets that an urgent ticket with this number goes ahead of. */
export async function overtakenBy(
  queue: Queue,
  snapshot: Snapshot,
  number: number,
  signal?: AbortSignal,
): Promise<WaitingTicket[]> {
  const first = Math.max(snapshot.next, number - MAX_OVERTAKEN);
  if (first >= number) return [];
  const { cancelled } = await readControl(queue, snapshot.lock, signal);
  const tickets = await ticketsFrom(queue, snapshot, first, number - first, signal);
  return tickets.filter((one) =>
    !one.message.agentq?.urgent && !cancelled.includes(numberOf(one)) &&
    !hasResult(snapshot, numberOf(one))
  ).map(({ message: { ticket, candidate, agentq } }) => ({
    ticket,
    candidate,
    ...(agentq?.restore && { restore: true }),
  }));
}

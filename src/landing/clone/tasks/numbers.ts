/** A queue that was wiped or restored from a backup gives its numbers out again, so a record's number may be another task's. */
import { numberOf } from "../../queue/chain/chain.ts";
import { findResult } from "../../queue/chain/early.ts";
import { readSnapshot } from "../../queue/chain/snapshot.ts";
import { taskQueueOf } from "./events.ts";
import type { QueueView } from "./ledger/read.ts";
import { ticketNumbers } from "./naming.ts";
import type { TaskStore } from "./store.ts";
import { isInQueue, isOpen, type Task } from "./task.ts";

/** Whether the queue has a ticket with this number which is not the task's. */
export async function isAnothers(
  { queue, snapshot }: QueueView,
  { id, tickets }: Task,
  ticket: number,
  signal: AbortSignal,
): Promise<boolean> {
  if (ticket > numberOf(snapshot.queue)) return false;
  const entry = await queue.chains.find("queue", snapshot.queue!, ticket, signal);
  if (entry.message.agentq?.task === id) return false;
  const isOwn = (commit: string | undefined): boolean =>
    tickets.some(({ candidate }) => candidate === commit);
  if (isOwn(entry.message.candidate)) return false;
  // `purge` leaves the real candidate only in the result.
  const result = await findResult(queue, snapshot, ticket, signal);
  return !isOwn(result?.message.candidate);
}

/** Takes the numbers from the open tasks whose tickets are gone. Those tasks then count as not queued. */
export async function forgetLostTickets(
  store: TaskStore,
  { queue, snapshot }: QueueView,
  signal: AbortSignal,
): Promise<void> {
  for (
    const task of store.list().filter((one) => isOpen(one) && isInQueue(one, taskQueueOf(queue)))
  ) {
    const ticket = ticketNumbers(task).at(-1);
    if (ticket === undefined) continue;
    // Another process may have queued the task since the snapshot.
    if (ticket > numberOf(snapshot.queue)) snapshot = await readSnapshot(queue, signal);
    const isLost = ticket > numberOf(snapshot.queue) ||
      await isAnothers({ queue, snapshot }, task, ticket, signal);
    const to = { is: "origin", url: task.url, remote: task.remote, hasQueue: false } as const;
    if (isLost) await store.record(task.name, { kind: "moved", to });
  }
}

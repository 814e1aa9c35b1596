/** Creates, lists, clears and removes queues. */
import { AgentqError } from "../../errors.ts";
import { assertQueueName, isInTree } from "../names.ts";
import { registerQueue, setSlot, type StoreState } from "../state/state.ts";
import { readState } from "../inspect.ts";
import { type StoreContext, transact, type Transaction } from "../state/transaction.ts";
import type { ClearOptions, RemovedQueues } from "../types.ts";
import { dropFailed, failedOf } from "./failed.ts";
import { addDeadLetter } from "./finish.ts";

/** Creates a queue. Returns false if it already exists. */
export async function createQueue(context: StoreContext, queue: string): Promise<boolean> {
  assertQueueName(queue);
  return await transact(context, (transaction) => {
    if (transaction.state.queues.has(queue)) return false;
    transaction.change("bounded");
    registerQueue(transaction.state, queue);
    return true;
  });
}

/** Names of all queues, or of those at and below `prefix`, sorted. */
export async function listQueues(context: StoreContext, prefix?: string): Promise<string[]> {
  const names = [...readState(context).queues.keys()];
  return names.filter((name) => prefix === undefined || isInTree(name, prefix)).sort();
}

/**
 * Removes a queue with its messages and dead letters in one commit. With `tree`, it also removes the queues below it. A
 * queue of which an older version left only dead letters counts as existing, so that those can be removed.
 */
export async function removeQueue(
  context: StoreContext,
  queue: string,
  options: { tree?: boolean } = {},
): Promise<RemovedQueues> {
  assertQueueName(queue);
  const isOne = (name: string) =>
    name === queue || (options.tree === true && isInTree(name, queue));
  return await transact(context, (transaction) => {
    const { state } = transaction;
    const names = new Set<string>();
    let messages = 0;
    for (const name of [...state.queues.keys()].filter(isOne)) {
      transaction.change();
      messages += drop(transaction, name, { claimed: true });
      state.queues.delete(name);
      names.add(name);
    }
    const letters = failedOf(state, isOne);
    for (const failedId of letters) names.add(state.failed.get(failedId)!.queue);
    dropFailed(transaction, letters);
    return { queues: [...names].sort(), messages, failed: letters.length };
  });
}

/** Throws `queue-not-found`. */
export function assertRegistered(state: StoreState, queue: string): void {
  if (state.queues.has(queue)) return;
  throw new AgentqError("queue-not-found", `there is no queue ${JSON.stringify(queue)}`, {
    details: { queue },
  });
}

/** Deletes a queue's pending messages and, with `claimed`, its claimed ones, or only those with `id`. Returns their number. */
export async function clearQueue(
  context: StoreContext,
  queue: string,
  options: ClearOptions = {},
): Promise<number> {
  assertQueueName(queue);
  return await transact(context, (transaction) => drop(transaction, queue, options));
}

function drop(transaction: Transaction, queue: string, options: ClearOptions): number {
  const { claimed: claimedToo, id: only, reason } = options;
  let dropped = 0;
  for (const [id, slot] of [...transaction.state.queues.get(queue)?.slots ?? []]) {
    if (only !== undefined && id !== only) continue;
    const newest = slot.pending ?? slot.claimed;
    for (const where of ["pending", "claimed"] as const) {
      const reference = slot[where];
      if (reference === null || (where === "claimed" && !claimedToo)) continue;
      transaction.change();
      if (reason !== undefined && reference === newest) {
        addDeadLetter(transaction, { queue, id }, reference, {
          reason,
          untried: where === "pending",
        });
      } else transaction.releaseObject(reference.object);
      setSlot(transaction.state, queue, id, { [where]: null });
      dropped++;
    }
  }
  return dropped;
}

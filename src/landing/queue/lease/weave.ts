/** Detects weave's landers. They share the queue's refs, but write no `agentq` object and never read one. */
import { type Entry, numberOf } from "../chain/chain.ts";
import type { Queue, Snapshot } from "../chain/snapshot.ts";

/** How many entries of each chain count as recent. */
export const RECENT_ENTRIES = 16;

/**
 * Returns a warning if one of the newest `depth` results or lock entries came from weave. The default depth reads
 * nothing from the origin. An entry that cannot be read ends the search.
 */
export async function weaveWarning(
  { chains }: Queue,
  snapshot: Snapshot,
  signal?: AbortSignal,
  depth = 1,
): Promise<string | null> {
  async function search<C extends "done" | "lock">(chain: C, at: Entry<C> | null) {
    for (let left = depth - 1; at !== null; left--) {
      if (at.message.agentq === undefined) return true;
      at = left === 0 ? null : await chains.before(chain, at, signal, left).catch(() => null);
    }
    return false;
  }
  const found = await Promise.all([search("done", snapshot.done), search("lock", snapshot.lock)]);
  return found.includes(true)
    ? "weave has used this queue recently. Its landers ignore pause, cancel and agentq.json."
    : null;
}

/** weave ignores the ttl that a holder announces, and takes a lock that has not changed for this long. */
export const WEAVE_TTL_MS = 30_000;

/** Reading more new tickets than this would cost more than the renewal that it might save. */
const MAX_NEW_TICKETS = 128;

/** Returns a function that says whether a ticket of weave's may be waiting. It reads each ticket once. */
export function watchWeaveTickets({ chains }: Queue): (snapshot: Snapshot) => Promise<boolean> {
  let newestRead = -1;
  let newestOfWeave = -1;
  return async ({ queue: head, next }) => {
    const first = Math.max(next, newestRead + 1);
    if (numberOf(head) - first >= MAX_NEW_TICKETS) return true;
    try {
      for (let at = head; at !== null && numberOf(at) >= first;) {
        if (at.message.agentq === undefined) {
          newestOfWeave = numberOf(at);
          break;
        }
        const left = numberOf(at) - first;
        at = left === 0 ? null : await chains.before("queue", at, undefined, left);
      }
    } catch {
      // The lander's own reads report the error.
      return true;
    }
    newestRead = numberOf(head);
    return newestOfWeave >= next;
  };
}

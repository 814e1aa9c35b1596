/** Recovers claims whose owner has died or whose lease has expired. */
import { isAgentqError } from "../../../errors.ts";
import type { Receipt, Store } from "../../../store/mod.ts";
import type { LeaseClock, LeaseTime } from "../../clock.ts";
import type { Recovered, RecoverOptions } from "../../contract.ts";
import { recoverWatching } from "../../watch.ts";
import { leaseOf, seenLease, seenNote } from "./leases.ts";

/**
 * Recovers one queue, or all if `queue` is null. An expired worker lease is watched long enough for a renewal.
 *
 * A claim without a note belongs to another program. Its age counts from when it is first seen here, which is recorded
 * in a note that leaves the holder's receipt valid. A claim with an unknown note belongs to a program that manages its
 * own claims, such as agentq's submissions. It is reclaimed only if `staleMs` is 0.
 */
export async function recoverStore(
  store: Store,
  clock: LeaseClock,
  queue: string | null,
  options: RecoverOptions,
  trustsPid: (owner: string) => boolean,
): Promise<Recovered[]> {
  // The common case, nothing claimed, takes no lock.
  const counts = (await store.snapshot()).queues;
  const claimed = queue === null
    ? [...counts.values()].some(({ processing }) => processing > 0)
    : (counts.get(queue)?.processing ?? 0) > 0;
  if (!claimed) return [];
  return await recoverWatching(options, async (mayTake) => {
    let now: LeaseTime | undefined;
    const chosen: Omit<Recovered, "outcome">[] = [];
    const unseen: Receipt[] = [];
    const returned = await store.release((message) => {
      const { queue, id, receipt } = message;
      const lease = leaseOf(message) ?? seenLease(message);
      const why = lease === null ? (options.staleMs === 0 ? "lease-expired" : null) : mayTake(
        `${queue} ${id} ${receipt.generation} ${receipt.delivery}`,
        lease,
        now ??= clock(),
      );
      if (why === null) {
        if (lease === null && message.reference.owner === undefined) unseen.push(receipt);
        return false;
      }
      chosen.push({ queue, id, why });
      return true;
    }, { countAttempt: true, queue: queue ?? undefined, signal: options.signal });
    await noteSeen(store, unseen, clock);
    return chosen.map((each, i) => ({ ...each, outcome: returned[i]!.outcome }));
  }, trustsPid);
}

/** Marks claims as seen in one commit, or one at a time if some have been settled in the meantime. */
async function noteSeen(
  store: Store,
  receipts: readonly Receipt[],
  clock: LeaseClock,
): Promise<void> {
  const note = (some: readonly Receipt[]) =>
    store.renew(some, (owner) => owner ?? seenNote(clock())).then(() => true, (error) => {
      if (!isAgentqError(error, "stale-generation")) throw error;
      return false;
    });
  if (receipts.length === 0 || await note(receipts)) return;
  for (const receipt of receipts) await note([receipt]);
}

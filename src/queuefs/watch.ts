/**
 * Recovers expired leases in two passes. An expired lease may belong to a stuck worker, or to a healthy one that could
 * not renew it: the machine slept, a lock was held for long, or the server's clock jumped. To tell them apart, the
 * lease is watched for half its length, which is longer than the renewal interval, and is reclaimed only if it has not
 * changed.
 *
 * ```
 *   owner proven gone, or a lease that nobody renews ─▶ taken at the first look
 *   worker's lease run out ─▶ watched ─┬─ renewed, settled, taken by another ─▶ left alone
 *                                      └─ as it was ─────────────────────────▶ taken
 * ```
 */
import { systemClock } from "../platform/clock.ts";
import type { LeaseTime } from "./clock.ts";
import type { Recovered, RecoverOptions } from "./contract.ts";
import { evaluateLease, type Lease, type Verdict } from "./lease.ts";
import { parseOwner } from "./owner.ts";

/** Returns the reason to reclaim the named delivery, or null to leave it alone. */
export type MayTake = (delivery: string, lease: Lease, now: LeaseTime) => Recovered["why"] | null;

/**
 * Runs the two passes. `look` must call `mayTake` for every delivery, under the lock that guards it, and reclaim those
 * selected. It is called a second time if any leases had to be watched.
 * @param trustsPid whether the process id in an owner can prove it dead
 */
export async function recoverWatching(
  options: RecoverOptions,
  look: (mayTake: MayTake) => Recovered[] | Promise<Recovered[]>,
  trustsPid: (owner: string) => boolean = () => true,
): Promise<Recovered[]> {
  const evaluate = (lease: Lease, now: LeaseTime): Verdict => {
    const verdict = evaluateLease(lease, now, options.staleMs);
    if (verdict !== "owner-gone" || trustsPid(lease.owner!)) return verdict;
    return evaluateLease(lease, now, options.staleMs, false);
  };
  const watched = new Set<string>();
  let longest = 0;
  const asItIs = (delivery: string, { grantedBoot, grantedWall, lengthMs }: Lease) =>
    `${grantedBoot} ${grantedWall} ${lengthMs} ${delivery}`;
  const recovered = await look((delivery, lease, now) => {
    const why = evaluate(lease, now);
    if (why === "held") return null;
    const ms = watchMs(lease, why);
    if (ms === 0) return why;
    watched.add(asItIs(delivery, lease));
    longest = Math.max(longest, ms);
    return null;
  });
  if (watched.size === 0 || !await watch(longest, options.signal)) return recovered;
  const stayed = await look((delivery, lease, now) => {
    if (!watched.has(asItIs(delivery, lease))) return null;
    const why = evaluate(lease, now);
    return why === "held" ? null : why;
  });
  return [...recovered, ...stayed];
}

/** How many milliseconds a lease must stay unchanged before it is reclaimed, or 0 to reclaim it at once. */
export function watchMs({ owner, lengthMs }: Lease, why: Verdict): number {
  if (why !== "lease-expired" || owner === null || lengthMs === null) return 0;
  // A worker renews after a third of its lease; half leaves room for a slow answer.
  return parseOwner(owner).kind === "worker" ? Math.max(1, Math.ceil(lengthMs / 2)) : 0;
}

const PARTS = 10;

/**
 * Sleeps for `ms` and returns false if aborted. The sleep is split into parts because the clock keeps running while
 * processes are frozen. A freeze that also stops the lease's owner then uses up only one part.
 */
export async function watch(ms: number, signal?: AbortSignal): Promise<boolean> {
  for (let part = 0; part < PARTS; part++) {
    await systemClock.sleep(Math.ceil(ms / PARTS), signal).catch(() => {});
    if (signal?.aborted) return false;
  }
  return true;
}

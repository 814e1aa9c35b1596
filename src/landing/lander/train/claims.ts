/** How long a claim counts. All times are in milliseconds, and `ttl` is that of the lease. */
import { DEFAULT_TTL_MS } from "../../queue/lease/lock.ts";
import type { PostedFact } from "./facts.ts";

/** A machine that dies holds up its run for at most this many lease ttls. */
const MAX_TTLS = 6;
/** No shorter run is repeated. A ttl other than the default takes the place of this value. */
const MIN_OVERDUE_MS = 30_000;

/** The lifetime of a claim that should outlast a run of `runMs` without a renewal. */
export const claimTtlFor = (runMs: number, ttl: number): number =>
  lifetimeOf({ ttl: Math.round(runMs * 1.25 + ttl / 2) }, ttl);

/** How long after its last renewal a claim expires. */
export const lifetimeOf = (claim: Pick<PostedFact, "ttl">, ttl: number): number =>
  Math.min(MAX_TTLS * ttl, Math.max(ttl, claim.ttl ?? 0));

/** The age at which a claim is renewed. A run that is about to end gets a little longer, which often saves the push. */
export function renewalAge(claim: PostedFact, runMs: number, ttl: number): number {
  const latest = lifetimeOf(claim, ttl) - ttl / 3;
  return claim.startedAt + runMs < claim.at + latest ? latest : lifetimeOf(claim, ttl) - ttl / 2;
}

/** How long a run may take before another machine repeats it. With nothing to compare it to, no run is slow. */
export function overdueAfter(runMs: number, ttl: number): number {
  const least = ttl === DEFAULT_TTL_MS ? MIN_OVERDUE_MS : ttl;
  return runMs > 0 ? Math.max(least, 2 * runMs) : Infinity;
}

/** The claim of a repair belongs to the job, so it passes from one of the job's clones to the next, on any host. */
import { changeClaims, CLAIM_MS, readClaims } from "../../landing/queue/chain/claims.ts";
import { openQueue } from "../../landing/queue/chain/snapshot.ts";
import type { Origin } from "../../git/types.ts";
import { hash } from "../../platform/hash.ts";

export const RENEWAL_MS: number = CLAIM_MS / 3;

interface QueueName {
  readonly namespace: string;
  readonly branch: string;
  readonly signal: AbortSignal;
}

/** The id by which the job's clones appear in a claim. */
export const claimantOf = (token: string): string => hash("sha256", token).slice(0, 16);

export async function holdsClaim(origin: Origin, name: QueueName, token: string): Promise<boolean> {
  const { queue, snapshot } = await openQueue(origin, name);
  const claims = await readClaims(queue, snapshot, name.signal);
  return claims.some(({ holder, until }) => holder === claimantOf(token) && until > Date.now());
}

/** @param forMs 0 gives the claim up */
export async function renewClaim(
  origin: Origin,
  name: QueueName,
  token: string,
  forMs: number = CLAIM_MS,
): Promise<void> {
  const { queue, snapshot } = await openQueue(origin, name);
  await changeClaims(
    queue,
    snapshot,
    (claims) =>
      Promise.resolve(
        claims.map((claim) =>
          claim.holder === claimantOf(token) && claim.until > Date.now()
            ? { ...claim, until: Date.now() + forMs }
            : claim
        ),
      ),
    name.signal,
  );
}

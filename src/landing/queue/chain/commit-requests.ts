/** Batches concurrent requests for commits into one round trip. */
import type { Oid, Origin } from "../../../git/types.ts";

/** Requests commits. With `generations` above 1, it also requests their ancestors. */
export type CommitRequest = (
  oids: readonly Oid[],
  generations: number,
  signal?: AbortSignal,
) => Promise<ReadonlyMap<Oid, Uint8Array>>;

interface Round {
  readonly oids: Set<Oid>;
  readonly signal: AbortSignal | undefined;
  generations: number;
  readonly response: Promise<ReadonlyMap<Oid, Uint8Array>>;
}

/**
 * Returns a function that batches the requests of concurrent walks.
 * @param parsing the entries that are being parsed. A walk may make its next request when one is done.
 * @param onAncestors learns whether the origin sent any of the ancestors that were requested
 */
export function commitRequests(
  origin: Origin,
  parsing: ReadonlySet<Promise<unknown>>,
  onAncestors?: (wereSent: boolean) => void,
): CommitRequest {
  let open: Round | null = null;

  /** Waits until the walks that one response resumed have all made their next requests. */
  async function othersHaveAsked(): Promise<void> {
    do {
      await Promise.allSettled(parsing);
      await new Promise((resolve) => setImmediate(resolve));
    } while (parsing.size > 0);
  }

  function begin(signal: AbortSignal | undefined): Round {
    const round: Round = {
      oids: new Set(),
      signal,
      generations: 1,
      response: othersHaveAsked().then(async () => {
        if (open === round) open = null;
        const found = await origin.readCommits([...round.oids], signal, round.generations);
        if (round.generations > 1) onAncestors?.(found.size > round.oids.size);
        return found;
      }),
    };
    return round;
  }

  return (oids, generations, signal) => {
    // Only requests with the same signal share a batch, so an abort affects no other caller.
    const round = open !== null && open.signal === signal ? open : open = begin(signal);
    for (const oid of oids) round.oids.add(oid);
    round.generations = Math.max(round.generations, generations);
    return round.response;
  };
}

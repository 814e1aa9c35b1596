/**
 * Fetches a long range of both numbered chains in three requests. The heads' skip lists name every 256th entry, those
 * name every eighth, and those name the rest. The walk that follows still checks each step.
 */
import type { Oid } from "../../../../git/types.ts";
import { decodeEntry } from "../../../queue/chain/chain-entry.ts";
import { type Entry, type NumberedChain, numberOf } from "../../../queue/chain/chain.ts";
import { NEAR } from "../../../queue/chain/skip.ts";
import type { Queue } from "../../../queue/chain/snapshot.ts";

export interface ChainRange {
  readonly chain: NumberedChain;
  readonly top: Entry<NumberedChain> | null;
  readonly lowest: number;
}

/** @param others further commits to fetch with the first request */
export async function prefetchRanges(
  { origin, chains }: Queue,
  ranges: readonly ChainRange[],
  others: readonly Oid[],
  signal?: AbortSignal,
): Promise<Map<Oid, Uint8Array>> {
  const fetched = new Map<Oid, Uint8Array>();
  const asked = new Set<string>();
  for (let known = ranges, extra = others; known.length > 0; extra = []) {
    const wanted = known.flatMap(({ chain, top, lowest }) => {
      const { skip = [], block = [] } = top?.message.agentq ?? {};
      return [...skip, ...block].flatMap(([number, oid]) => {
        if (number < lowest || number >= numberOf(top) || asked.has(chain + number)) return [];
        asked.add(chain + number);
        return { chain, lowest, number, oid };
      });
    });
    const missing = [...extra, ...wanted.map(({ oid }) => oid)].filter((oid) =>
      !chains.commits.get(oid)
    );
    for (
      const [oid, content] of missing.length > 0 ? await origin.readCommits(missing, signal) : []
    ) {
      fetched.set(oid, content);
    }
    const next: ChainRange[] = [];
    for (const { chain, lowest, number, oid } of wanted) {
      const content = number % NEAR === 0 && (fetched.get(oid) ?? chains.commits.get(oid));
      // A list may be wrong. The walk reports any real corruption.
      const top = content && await decodeEntry(chain, oid, content).catch(() => null);
      if (top && !("genesis" in top)) {
        next.push({ chain, lowest, top: top as Entry<NumberedChain> });
      }
    }
    known = next;
  }
  return fetched;
}

/**
 * Prefetches a range of a chain. Each round requests the parents and skip list targets of the entries read so
 * far, so n entries take about log n round trips. It only fills the cache: the walk that follows still checks
 * every step, and reads any entries that no list names.
 */
import type { Oid } from "../../../git/types.ts";
import { isAgentqError } from "../../../errors.ts";
import {
  type ChainReader,
  type Entry,
  type NumberedChain,
  numberOf,
  type TicketEntry,
} from "./chain.ts";
import { NEAR } from "./skip.ts";
import type { Queue, Snapshot } from "./snapshot.ts";

/** For a range up to this long, entries between two targets are prefetched too. The cache holds no more. */
const SHORT = 256;

/** Caches the entries from `top` down to number `lowest`, as far as the lists name them. */
export async function readAhead<C extends NumberedChain>(
  chains: ChainReader,
  chain: C,
  top: Entry<C>,
  lowest: number,
  signal?: AbortSignal,
): Promise<void> {
  if (!chains.isRemote()) return;
  const length = numberOf(top) - lowest;
  const generations = length <= SHORT ? Math.min(length, NEAR) : 1;
  const asked = new Set<Oid>([top.oid]);
  // A forged list can point anywhere, so the number of requests is limited by the length of the range.
  let budget = 2 * length + 128;
  for (let known = [top]; known.length > 0;) {
    const wanted: Oid[] = [];
    for (const entry of known) {
      for (const oid of namedBy(entry, lowest)) {
        if (asked.has(oid) || budget-- <= 0) continue;
        asked.add(oid);
        wanted.push(oid);
      }
    }
    if (wanted.length === 0) return;
    try {
      // Without a list only the parent is known, and `before` sizes its own read-ahead.
      const isWalk = known.length === 1 && !known[0]!.message.agentq?.skip;
      const read = isWalk
        ? [await chains.before(chain, known[0]!, signal, generations)]
        : await chains.read(chain, wanted, signal, generations);
      known = read.filter((entry): entry is Entry<C> => entry !== null);
    } catch (error) {
      // A list is wrong. The walk will report any real corruption.
      if (isAgentqError(error, "corrupt-chain")) return;
      throw error;
    }
  }
}

function namedBy(entry: Entry<NumberedChain>, lowest: number): Oid[] {
  const own = numberOf(entry);
  const named = own > lowest ? entry.parents.slice(0, 1) : [];
  // Nearest first.
  for (const name of entry.message.agentq?.skip ?? []) {
    if (name[0] < lowest) break;
    if (name[0] < own) named.push(name[1]);
  }
  return named;
}

/** At most `count` tickets from number `first` on, in order, read in few round trips. */
export async function ticketsFrom(
  { chains }: Queue,
  snapshot: Snapshot,
  first: number,
  count: number,
  signal?: AbortSignal,
): Promise<TicketEntry[]> {
  const last = Math.min(first + count - 1, numberOf(snapshot.queue));
  if (last < first) return [];
  const found = [await chains.find("queue", snapshot.queue!, last, signal, last - first)];
  if (last > first) await readAhead(chains, "queue", found[0]!, first, signal);
  while (numberOf(found[0]!) > first) {
    found.unshift((await chains.before("queue", found[0]!, signal))!);
  }
  return found;
}

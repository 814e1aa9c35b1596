/**
 * Skip lists for the chains. They find an old entry in two reads among 131,072 entries and in three among a
 * million, and writing an entry needs only the head. A read is a round trip that also prefetches nearby entries
 * (chain.ts), so a list names only the newest entries individually, and otherwise at most every eighth.
 *
 *     every entry      `skip`    those since the last multiple of 8, of these since the last of 256, of
 *                                256 since the last of 4096; the last 32 multiples of 4096, of 65536, …
 *     multiples of     `block`   every eighth of the 4096 before it
 *     4096
 *
 *     entry 9999 names 9998 … 9993 │ 9992 … 9736 │ 9728 … 8448 │ 8192 4096 0
 *     from 9999 to 84  ──▶ 4096 ──▶ 88, and with it 87 … 84
 *
 * With 100,000 entries, a list has 51 names on average. Each list is derived from the previous one, and a block
 * from the lists of its multiples of 256. Another client's entries have no list: our next entry continues a
 * nearby list or starts at its parent, and readers walk the gap. Readers accept any list, because they check
 * the number of each entry that they jump to.
 */
import type { Oid } from "../../../git/types.ts";
import type { SkipList } from "./messages.ts";

/** Entries closer than this to a listed entry are prefetched with it, so they need not be listed. */
export const NEAR = 8;
/** The last entry of a part names every eighth entry of that part. */
const PART = 256;
/** The entry after a block names every eighth entry of that block. */
const BLOCK = 4096;
/** Blocks are grouped like digits: this many form the next larger unit. */
const BASE = 16;
/** How many multiples of each unit a list includes. */
const BLOCKS = 32;
/** Longer lists are invalid. */
export const MAX_SKIP_NAMES = 128;
export const MAX_BLOCK_NAMES = 1024;

/** The skip list for the entry that follows `head` (number `n`), whose own list is `list`. */
export function nextSkipList(n: number, head: Oid, list: SkipList | undefined): SkipList {
  const names: SkipList = [[n, head]];
  for (const [number, oid] of list ?? []) {
    // Another client's list is carried over only as far as it is sorted.
    if (number >= names.at(-1)![0]) break;
    if (isNamed(number, n)) names.push([number, oid]);
  }
  return names.slice(0, MAX_SKIP_NAMES);
}

/** Whether the skip list of the entry after `n` includes entry `number`. */
function isNamed(number: number, n: number): boolean {
  if (number === 0) return true;
  const since = (unit: number) => number >= n - n % unit;
  if (number % NEAR !== 0) return since(NEAR);
  if (number % PART !== 0) return since(PART);
  if (number % BLOCK !== 0) return since(BLOCK);
  let unit = BLOCK;
  while (number % (unit * BASE) === 0) unit *= BASE;
  return Math.floor(n / unit) - number / unit < BLOCKS;
}

/** The entries whose lists, together with `skip`, make up the block of entry `n`. Empty if it has no block. */
export function blockParts(n: number, skip: SkipList): Oid[] {
  if (n === 0 || n % BLOCK !== 0) return [];
  return skip.filter(([number]) => number % PART === 0 && number > n - BLOCK && number < n)
    .map(([, oid]) => oid);
}

/** The block of entry `n`: the names in its parts' lists that `skip` lacks. */
export function blockList(
  n: number,
  skip: SkipList,
  parts: readonly (SkipList | undefined)[],
): SkipList {
  const own = new Set(skip.map(([number]) => number));
  const names = new Map<number, Oid>();
  for (const list of parts) {
    for (const [number, oid] of list ?? []) {
      const isInside = number % NEAR === 0 && number >= n - BLOCK && number < n;
      if (isInside && !own.has(number)) names.set(number, oid);
    }
  }
  return [...names].sort(([a], [b]) => b - a);
}

/** The best jump in `lists` from entry `n` towards `wanted` < n, or null to follow the parent. */
export function jumpTowards(
  lists: readonly (SkipList | undefined)[],
  n: number,
  wanted: number,
): { number: number; oid: Oid } | null {
  let best: { number: number; oid: Oid } | null = null;
  for (const list of lists) {
    for (const [number, oid] of list ?? []) {
      if (number >= wanted && number < n && (best === null || number < best.number)) {
        best = { number, oid };
      }
    }
  }
  return best;
}

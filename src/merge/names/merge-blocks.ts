/**
 * Merges three versions of a block. Entries that nobody changed divide it into chunks. A chunk that both sides changed is
 * merged by line if possible, and otherwise by name. Every choice is symmetric, so the order of the sides does not matter.
 */
import { countEach, groupBy } from "../../platform/group-by.ts";
import { reviewAssignments } from "./assignments.ts";
import { type Block, type Entry, renderEntries, STATEMENT_CLAIM, unnamed } from "./outline.ts";

/** The base's version, and the versions of the two sides. */
export type Three<T> = readonly [base: T, left: T, right: T];

/** Merges by line. Returns null if there is a conflict. */
export type LineMerge = (texts: Three<string>) => string | null;

/** An entry with an id that is unique in its block. */
export interface Numbered extends Entry {
  readonly id: string;
}

export const mapThree = <T, U>([base, left, right]: Three<T>, convert: (one: T) => U): Three<U> => [
  convert(base),
  convert(left),
  convert(right),
];

/** The version of the side that changed the text. Null if both changed it differently. */
export function pickChanged([base, left, right]: Three<string>): string | null {
  if (left === base || left === right) return right;
  return right === base ? left : null;
}

/** The merged text of a block, or null if a conflict remains. */
export function mergeBlocks(blocks: Three<Block>, mergeLines: LineMerge): string | null {
  const head = mergeLines(mapThree(blocks, (block) => block.head));
  const tail = mergeLines(mapThree(blocks, (block) => block.tail));
  const lists = numbered(blocks);
  const { separator, isStrict } = blocks[0];
  const isClaimed = isStrict ? sharedClaims(lists).length > 0 : hasSharedClaim(lists);
  if (head === null || tail === null || isClaimed) return null;
  const [inBase, inLeft, inRight] = mapThree(lists, byId);
  const addedByBoth = (entries: Numbered[]): string =>
    entries.map(({ id }) => id).filter((id) => !inBase.has(id) && inLeft.has(id) && inRight.has(id))
      .join();
  const merged: Entry[] = [];
  let isAtTop = blocks[0].isAtTop === true;
  const goesLast = isStrict ? lastAmong(lists) : new Set<string>();
  let isInNewSection = false;
  for (const chunk of splitAtUnchanged(lists, blocks[0].splitsAtEdits)) {
    // A line such as Ruby's `private` also applies to what the other side adds below it.
    if (isInNewSection && chunk.slice(1).every((side) => side.some(({ id }) => !inBase.has(id)))) {
      return null;
    }
    isInNewSection ||= chunk.flat().some(({ id, kind, isInert }) =>
      kind === "statement" && isInert && !(inLeft.has(id) && inRight.has(id))
    );
    // What both sides add in different places would be there twice.
    if (isStrict && addedByBoth(chunk[1]) !== addedByBoth(chunk[2])) return null;
    // Only a comment or a statement has a special meaning in the first line. So has Kotlin's `@file`.
    const isPlain = isStrict &&
      chunk.flat().every(({ text }) => /^(?:\w|#\[|@(?!file))/.test(text));
    const entries = mergeChunk(chunk, separator, isAtTop && !isPlain, mergeLines, goesLast);
    isAtTop &&= firstCode(chunk[0]) === undefined;
    if (entries === null) return null;
    for (const entry of entries) merged.push(entry);
  }
  const entries = separator === "" ? merged : withListLayout(merged, blocks);
  return head + renderEntries(entries, separator) + tail;
}

export function numbered(blocks: Three<Block>): Three<Numbered[]> {
  const byKey = mapThree(blocks, ({ entries }) => groupBy(entries, ({ key }) => key));
  // Overloads share a key, and so may two new extensions of a type. Their order does not say which is which.
  function keyOf({ kind, key, text, open }: Entry): string {
    const [base, left, right] = mapThree(byKey, (groups) => groups.get(key)?.length ?? 0);
    const isRepeated = Math.max(base, left, right) > 1 &&
      !(open && left === base && right === base);
    const isNew = base === 0 && kind !== "member";
    return blocks[0].isStrict && (isRepeated || isNew) ? text : key;
  }
  const [base, left, right] = mapThree(blocks, ({ entries }) => entries);
  return mapThree(
    [base, reviewAssignments(base, left, right), reviewAssignments(base, right, left)],
    (entries) => withIds(entries, keyOf),
  );
}

function withIds(entries: readonly Entry[], keyOf: (entry: Entry) => string): Numbered[] {
  const seen = new Map<string, number>();
  return entries.map((entry) => {
    const key = keyOf(entry);
    const count = seen.get(key) ?? 0;
    seen.set(key, count + 1);
    return { ...entry, id: `${count} ${key}` };
  });
}

export const byId = (entries: readonly Numbered[]): Map<string, Numbered> =>
  new Map(entries.map((entry) => [entry.id, entry]));

/** The id of the first entry that is not a comment. */
const firstCode = (entries: readonly Numbered[]): string | undefined =>
  entries.find(({ kind }) => kind !== "comment")?.id;

/** The claims that a side adds, each with the id of its entry. */
function newClaims(
  base: readonly Numbered[],
  side: readonly Numbered[],
): [claim: string, id: string][] {
  const inBase = byId(base);
  return side.flatMap(({ id, kind, claims }) => {
    const old = new Set(inBase.get(id)?.claims);
    const added = claims.filter((claim) => !old.has(claim));
    if (kind === "statement" && !inBase.has(id)) added.push(STATEMENT_CLAIM);
    return added.map((claim): [string, string] => [claim, id]);
  });
}

/** Whether the sides give one name or value to different entries, or both add a statement anywhere in the block. */
function hasSharedClaim([base, left, right]: Three<readonly Numbered[]>): boolean {
  const ofLeft = new Map(newClaims(base, left));
  return newClaims(base, right).some(([claim, id]) => (ofLeft.get(claim) ?? id) !== id);
}

/** The claims that each side adds for an entry for which the other side does not. */
export function sharedClaims([base, left, right]: Three<readonly Numbered[]>): string[] {
  const [one, other] = [newClaims(base, left), newClaims(base, right)];
  function only(own: typeof one, others: typeof one): Set<string> {
    const common = new Set(others.map(String));
    return new Set(own.filter((pair) => !common.has(String(pair))).map(([claim]) => claim));
  }
  const ofRight = only(other, one);
  return [...only(one, other)].filter((claim) => ofRight.has(claim));
}

/**
 * The new entries that must come after the other side's. A value may call what that side defines, and an overload's
 * signature belongs directly above its implementation.
 */
function lastAmong([base, ...sides]: Three<Numbered[]>): Set<string> {
  const inBase = byId(base);
  const ids = sides.flatMap((side) =>
    side.filter(({ id, key, claims }, i) =>
      !inBase.has(id) &&
      (claims.includes(STATEMENT_CLAIM) || side[i + 1]?.key === key && inBase.has(side[i + 1]!.id))
    )
  );
  return new Set(ids.map(({ id }) => id));
}

/** Yields all entries in chunks. An entry that is the same in all three versions is a chunk of its own. */
export function* splitAtUnchanged(
  lists: Three<Numbered[]>,
  splitsAtEdits = false,
): Generator<Three<Numbered[]>> {
  const [base, left, right] = lists;
  const [, inLeft, inRight] = mapThree(lists, (list) => new Map(list.map(({ id }, i) => [id, i])));
  let [nextBase, nextLeft, nextRight] = [0, 0, 0];
  for (const [b, entry] of base.entries()) {
    const [l, r] = [inLeft.get(entry.id) ?? -1, inRight.get(entry.id) ?? -1];
    if (l < nextLeft || r < nextRight) continue;
    const edits = [left[l]!, right[r]!].filter(({ text }) => text !== entry.text).length;
    const allowedEdits = splitsAtEdits && entry.kind === "definition" ? 1 : 0;
    if (edits > allowedEdits) continue;
    yield [base.slice(nextBase, b), left.slice(nextLeft, l), right.slice(nextRight, r)];
    yield [[entry], [left[l]!], [right[r]!]];
    [nextBase, nextLeft, nextRight] = [b + 1, l + 1, r + 1];
  }
  yield [base.slice(nextBase), left.slice(nextLeft), right.slice(nextRight)];
}

function mergeChunk(
  chunk: Three<Numbered[]>,
  separator: string,
  isAtTop: boolean,
  mergeLines: LineMerge,
  goesLast: ReadonlySet<string>,
): readonly Entry[] | null {
  const texts = mapThree(chunk, (entries) => renderEntries(entries, separator));
  const picked = pickChanged(texts);
  if (picked !== null) return picked === texts[1] ? chunk[1] : chunk[2];
  const byLine = separator === "" ? mergeLines(texts) : null;
  if (byLine !== null) return [{ ...unnamed("statement", byLine), gap: "", text: byLine }];
  const addsAtTop = isAtTop && new Set(chunk.map(firstCode)).size > 1;
  if (addsAtTop || !onlyAddsNames(chunk)) return null;
  const holdsLast = chunk.slice(1).map((side) => side.some(({ id }) => goesLast.has(id)));
  if (holdsLast.every(Boolean) && goesLast.size > 1) return null;
  const entries = interleave(chunk, separator, mergeLines, holdsLast);
  return entries === null || repeatsWords(texts, renderEntries(entries, separator))
    ? null
    : entries;
}

/** Whether both sides keep all entries of the base in their order, and add or change only members and definitions, with their doc comments. */
function onlyAddsNames([base, ...sides]: Three<Numbered[]>): boolean {
  const inBase = byId(base);
  const [inLeft, inRight] = [byId(sides[0]), byId(sides[1])];
  const isAddedOnce = (id: string): boolean =>
    !inBase.has(id) && inLeft.has(id) !== inRight.has(id);
  function isAllowed({ id, kind, text, open }: Numbered, i: number, side: Numbered[]): boolean {
    if (kind === "member" || kind === "definition") return true;
    // A blank line makes a doc comment an entry of its own.
    const next = side[i + 1];
    const isDoc = kind === "comment" && text.trimStart().startsWith("/**") &&
      next?.kind === "definition";
    if (isDoc && isAddedOnce(id) && isAddedOnce(next.id)) return true;
    return open ? inBase.has(id) : text === inBase.get(id)?.text;
  }
  return sides.every((side) => {
    const kept = side.filter(({ id }) => inBase.has(id));
    return kept.length === base.length && kept.every(({ id }, i) => id === base[i]!.id) &&
      side.every(isAllowed);
  });
}

/** Joins the entries of both sides, so that each side's order is kept. @param holdsLast see {@link lastAmong} */
function interleave(
  [base, left, right]: Three<Numbered[]>,
  separator: string,
  mergeLines: LineMerge,
  holdsLast: readonly boolean[],
): Entry[] | null {
  const [inBase, inLeft, inRight] = [byId(base), byId(left), byId(right)];
  const isShared = ({ id }: Numbered): boolean => inLeft.has(id) && inRight.has(id);
  // The next entry of each side is the last of its stack.
  const stacks = [left.toReversed(), right.toReversed()] as const;
  const waits = (stack: Numbered[]): number =>
    Number(holdsLast[stacks.indexOf(stack)] && stack.at(-1)!.kind !== "member");
  const merged: Entry[] = [];
  while (stacks.some((stack) => stack.length > 0)) {
    const [first] = stacks.filter((stack) => stack.length > 0 && !isShared(stack.at(-1)!))
      .sort((a, b) => waits(a) - waits(b) || compareNew(a.at(-1)!, b.at(-1)!));
    if (first === undefined) {
      const [one, other] = [stacks[0].pop()!, stacks[1].pop()!];
      const entry = one.id === other.id
        ? mergeEntry(inBase.get(one.id), one, other, mergeLines)
        : null;
      if (entry === null) return null;
      merged.push(entry);
      continue;
    }
    const entry = first.pop()!;
    const followsDefinition = separator === "" && merged.at(-1)?.kind === "definition";
    merged.push(followsDefinition ? withBlankLine(entry, [left, right]) : entry);
    while (entry.kind !== "member" && first.length > 0 && !isShared(first.at(-1)!)) {
      merged.push(first.pop()!);
    }
  }
  return merged;
}

/** Members come first, and one that continues a group comes before one that starts a group. */
function compareNew(a: Numbered, b: Numbered): number {
  const rank = ({ kind }: Entry): number => kind === "member" ? 0 : 1;
  const lines = ({ gap }: Entry): number => gap.split("\n").length;
  const compare = (one: string, other: string): number => one < other ? -1 : Number(one > other);
  return rank(a) - rank(b) || lines(a) - lines(b) ||
    compare(a.key.toLowerCase(), b.key.toLowerCase()) || compare(a.key, b.key) ||
    compare(a.id, b.id);
}

/** A definition that was first in its block has no gap. Behind another one, it gets the gap that its neighbours have. */
function withBlankLine(entry: Entry, sides: readonly Entry[][]): Entry {
  if (entry.gap !== "" || !entry.text.trimEnd().includes("\n")) return entry;
  const gaps = sides.flat().filter(({ kind }) => kind === "definition").map(({ gap }) => gap);
  return { ...entry, gap: gaps.reduce(longer, "") };
}

const longer = (a: string, b: string): string =>
  a.length > b.length || (a.length === b.length && a > b) ? a : b;

function mergeEntry(
  base: Entry | undefined,
  left: Entry,
  right: Entry,
  mergeLines: LineMerge,
): Entry | null {
  const gap = pickChanged([base?.gap ?? "", left.gap, right.gap]) ?? longer(left.gap, right.gap);
  if (left.text === right.text) return { ...left, gap };
  if (base === undefined && !left.isJoinable) return null;
  const byLine = base === undefined ? null : mergeLines([base.text, left.text, right.text]);
  const text = byLine ?? mergeInside(base, left, right, mergeLines);
  return text === null ? null : { ...left, gap, text };
}

function mergeInside(
  base: Entry | undefined,
  left: Entry,
  right: Entry,
  mergeLines: LineMerge,
): string | null {
  const [one, other] = [left.open?.(), right.open?.()];
  if (!one || !other) return null;
  if (base === undefined) {
    const isAlike = one.head === other.head && one.tail === other.tail;
    return isAlike ? mergeBlocks([{ ...one, entries: [] }, one, other], mergeLines) : null;
  }
  const before = base.open?.();
  return before ? mergeBlocks([before, one, other], mergeLines) : null;
}

/**
 * Whether a word occurs more often than both sides' changes explain. That happens if each side puts a new entry between
 * a comment and the entry that it was attached to.
 */
function repeatsWords(texts: Three<string>, merged: string): boolean {
  const [base, left, right] = mapThree(texts, countWords);
  return [...countWords(merged)].some(([word, count]) => {
    const [b, l, r] = mapThree([base, left, right], (counts) => counts.get(word) ?? 0);
    return count > Math.max(l + r - b, Math.min(l, r));
  });
}

const countWords = (text: string): Map<string, number> => countEach(text.match(/\w+/g) ?? []);

/** If one side spread a list over several lines, the other side's entries get a line each too. */
function withListLayout(entries: readonly Entry[], [, left, right]: Three<Block>): Entry[] {
  const firstGap = longer(left.entries[0]?.gap ?? "", right.entries[0]?.gap ?? "");
  const hasLineEach = ({ entries }: Block): boolean =>
    entries.length > 0 && entries.every(({ gap }) => gap.includes("\n"));
  const isSpread = hasLineEach(left) || hasLineEach(right);
  return entries.map((entry, i) => {
    if (entry.gap.includes("\n")) return entry;
    return { ...entry, gap: isSpread || i === 0 ? firstGap : entry.gap || " " };
  });
}

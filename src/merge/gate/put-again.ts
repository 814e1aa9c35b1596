/**
 * Lines that one side put in at several places, and that the merge puts into the other side's new code, too, as it should:
 * they say nothing of the side's own places, where as many may have gone.
 *
 * ```text
 *  the side      users: guard   orders: guard
 *  the other     users: edited  orders         items (new)
 *  the merge     users: edited  orders: guard  items: guard   ─▶ judged without the guard of items
 * ```
 */
import { Buffer } from "node:buffer";
import type { ObjectReader, Oid } from "../../git/types.ts";
import type { Merged } from "./cuts.ts";
import { hasWord, slice } from "./layout.ts";
import { type PathTexts, withoutBlanks } from "./prepared.ts";
import { countKeys, numberOf } from "./tally.ts";
import { isTooLarge, lineCounts, splitWords } from "./word-lines.ts";
import { diffLines } from "../text/diff.ts";
import { classifyLines, type Lines, splitLines } from "../text/lines.ts";
import type { Difference, TreePaths } from "../tree-paths.ts";

/** So often a side puts in what it means for all places of a kind. */
const SEVERAL = 2;
/** So many files of a large change are looked at. */
const FILES = 400;

/** The texts, with the result as if those lines were empty; the same ones where there are none. */
export function withoutPutAgain(texts: PathTexts, merged: Merged): PathTexts {
  const { base, ours, theirs, result } = texts;
  const data = [merged.text, result, base, ours, theirs];
  const have = splitLines(result);
  const { ids, tables } = classifyLines(data.map((text) => splitLines(withoutBlanks(text))));
  const [wanted, got] = ids as [Int32Array, Int32Array];
  const [inMerged, inResult, old, left, right] = ids.map(countKeys) as Five<Map<number, number>>;
  const sides = [[left, right], [right, left]] as const;
  /** Which side put this line in at several places, and the other nowhere. */
  const several = (key: number): 0 | 1 | null => {
    for (const at of [0, 1] as const) {
      const [own, other] = sides[at];
      const before = numberOf(old, key);
      if (numberOf(own, key) >= before + SEVERAL && numberOf(other, key) <= before) return at;
    }
    return null;
  };
  const isMore = (key: number): boolean => numberOf(inResult, key) > 0 && several(key) !== null;
  if (![...inMerged.keys()].some(isMore)) return texts;

  const again = new Set<number>();
  const isSettled = (line: number): boolean => merged.conflicted?.[line] !== 1;
  for (const { at, removed, newAt, added } of diffLines(wanted, got, tables, "bounded")) {
    // In a conflict the other side's new code is what became of the lines that this side has there.
    if (removed > 0 || !isSettled(at - 1) || !isSettled(at)) continue;
    const lines = Array.from({ length: added }, (_, i) => newAt + i).filter((i) =>
      hasWord(have, i)
    );
    const whose = new Set(lines.map((i) => several(got[i]!)));
    const [side] = whose;
    if (whose.size !== 1 || side === undefined || side === null) continue;
    const [own, other] = sides[side];
    /** The other side's alone: code that it put in, and didn't merely move. */
    const isNew = (line: number | null): boolean => {
      if (line === null) return false;
      const [key, before] = [got[line]!, numberOf(old, got[line]!)];
      return numberOf(other, key) > before && numberOf(own, key) <= before;
    };
    if (!isNew(worded(have, newAt, -1)) || !isNew(worded(have, newAt + added - 1, 1))) continue;
    for (const i of lines) again.add(i);
  }
  if (again.size === 0) return texts;
  const kept = Array.from(
    { length: have.count },
    (_, i) => again.has(i) ? Buffer.from("\n") : slice(have, i, 1),
  );
  return { base, ours, theirs, result: Buffer.concat(kept) };
}

type Five<T> = [T, T, T, T, T];

/** The next line with a word before (-1) or after (1) a line. */
function worded(text: Lines, from: number, step: 1 | -1): number | null {
  for (let i = from + step; i >= 0 && i < text.count; i += step) if (hasWord(text, i)) return i;
  return null;
}

/** Tells which lines, by their words, one of the sides put in at several places of its tree. Read when asked for, once. */
export function repeatedLines(
  db: ObjectReader,
  lookup: TreePaths,
  base: Oid,
  sides: readonly Oid[],
): (line: string) => boolean {
  let repeated: Set<string> | undefined;
  return (line) => {
    if (!repeated) {
      repeated = new Set();
      for (const side of sides) {
        for (const [key, n] of putIn(db, lookup.differences(base, side))) {
          if (n >= SEVERAL) repeated.add(key);
        }
      }
    }
    return repeated.has(line);
  };
}

/** How often each line was put in by some changes. */
function putIn(db: ObjectReader, changes: readonly Difference[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { left, right } of changes.slice(0, FILES)) {
    if (isTooLarge(db, left, right)) continue;
    for (const [version, step] of [[right, 1], [left, -1]] as const) {
      for (const [key, n] of lineCounts(splitWords(db, version))) {
        counts.set(key, (counts.get(key) ?? 0) + n * step);
      }
    }
  }
  return counts;
}

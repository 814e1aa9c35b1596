/**
 * Lines that a merge moved to other paths, as code moves between files.
 *
 * ```text
 *  a line missing at the path judged
 *    └─ among the lines that other paths got: most of its own words, in one line or neighbouring ones ─▶ there
 *       but for files that the merge puts in and that
 *         hold half of what stands at the path (f.orig), or are a patch ──────────────────────────▶ left over
 *         hold the lines of one parent's version of the path, and no others (f.theirs) ────────────▶ left over
 *         come with one parent's version whole, or the old one ───────────────────────────────────▶ left over
 *       but for lines alone among those that were there, which a side put in at several places, where
 *         what was beside them at the path still stands there ────────────────────────────────────▶ put in anew
 * ```
 */
import { Buffer } from "node:buffer";
import type { ObjectReader } from "../../git/types.ts";
import { sameVersion, type Version } from "../entry.ts";
import { textOf } from "./texts.ts";
import { countOf, type Counts, countWords, shared } from "./words.ts";
import { type Missing, missingLines, type MovedFrom } from "./missing.ts";
import { isTooLarge, keyOf, lineCounts, splitWords } from "./word-lines.ts";
import type { Difference } from "../tree-paths.ts";

/** So many lines that share a rare word with a missing one are looked at. */
const CANDIDATES = 64;
/** Of one path so many are compared: past that, none stands elsewhere. */
const COMPARISONS = 200_000;
/** Lines elsewhere may say so much more than the one missing: in files that are new, and in others. */
const MORE = { inNew: 1.5, inOld: 2.5 };

interface Added {
  readonly path: string;
  readonly isNew: boolean;
  /** Words of the file's lines that have any, and which of them it is. */
  readonly file: readonly (readonly string[])[];
  readonly at: number;
  /** The lines `[from, to)` about it that the merge put in, too. */
  readonly run: { from: number; to: number };
}

/** Tells which words of a path's missing lines stand in lines that other paths got. */
export function linesElsewhere(
  db: ObjectReader,
  baseOf: (path: string) => Version,
  isRepeated: (line: string) => boolean,
): (from: MovedFrom, changes: readonly Difference[]) => Counts {
  const known = new Map<readonly Difference[], AddedLines>();
  return (from, changes) => {
    if (isTooLarge(db, from.base, from.result, ...from.sides)) return new Map();
    const missing = missingLines(db, from);
    if (missing.size === 0) return new Map();
    let added = known.get(changes);
    if (!added) known.set(changes, added = addedLines(db, changes, baseOf));
    return standing(db, from, missing, added, isRepeated);
  };
}

interface AddedLines {
  readonly lines: readonly Added[];
  /** Lines by word, in order. */
  readonly byWord: ReadonlyMap<string, readonly number[]>;
  /** Words that each path got, and how many times more often than before. */
  readonly gained: ReadonlyMap<string, { readonly words: Counts; readonly isNew: boolean }>;
  /** Of a file that is new: its lines. */
  newFile(path: string): ReadonlySet<string>;
}

/** A line that was deleted in its file and is back there has come from nowhere else: it is not among them. */
function addedLines(
  db: ObjectReader,
  changes: readonly Difference[],
  baseOf: (path: string) => Version,
): AddedLines {
  const lines: Added[] = [];
  const byWord = new Map<string, number[]>();
  const texts = new Map<string, Set<string>>();
  const gained = new Map<string, { words: Counts; isNew: boolean }>();
  for (const { path, left, right } of changes) {
    if (right.mode === 0 || isTooLarge(db, right) || textOf(db, right) === null) continue;
    if (left.mode !== 0 && isTooLarge(db, left, baseOf(path))) continue;
    const isNew = left.mode === 0;
    const file = splitWords(db, right);
    if (isNew && isPatch(db, right)) continue;
    if (isNew) texts.set(path, new Set(file.map(keyOf)));
    const more = countWords(file.flat());
    const there = lineCounts(file);
    const before = new Map<string, number>();
    for (const words of splitWords(db, left)) {
      before.set(keyOf(words), (before.get(keyOf(words)) ?? 0) + 1);
      for (const word of words) more.set(word, countOf(more, word) - 1);
    }
    const old = isNew ? [] : splitWords(db, baseOf(path));
    for (const [key, n] of lineCounts(old)) {
      const back = Math.min(n, there.get(key) ?? 0) - (before.get(key) ?? 0);
      if (back <= 0) continue;
      before.set(key, (before.get(key) ?? 0) + back);
      for (const word of key.split(" ")) more.set(word, countOf(more, word) - back);
    }
    gained.set(path, { words: more, isNew });
    let run = { from: 0, to: 0 };
    file.forEach((words, at) => {
      const n = before.get(keyOf(words)) ?? 0;
      if (n > 0) return void before.set(keyOf(words), n - 1);
      if (run.to < at) run = { from: at, to: at };
      run.to = at + 1;
      for (const word of new Set(words)) {
        const list = byWord.get(word);
        if (list) list.push(lines.length);
        else byWord.set(word, [lines.length]);
      }
      lines.push({ path, isNew, file, at, run });
    });
  }
  return { lines, byWord, gained, newFile: (path) => texts.get(path) ?? new Set() };
}

function standing(
  db: ObjectReader,
  { paths, base, sides, result }: MovedFrom,
  missing: ReadonlyMap<string, Missing>,
  { lines, byWord, gained, newFile }: AddedLines,
  isRepeated: (line: string) => boolean,
): Counts {
  const known = countWords(splitWords(db, base).flat());
  const isWhole = result.mode !== 0 && [base, ...sides].some((side) => sameVersion(side, result));
  const resultLines = splitWords(db, result).map(keyOf);
  const parents = [base, ...sides].map((side) => new Set(splitWords(db, side).map(keyOf)));
  const copies = new Map<string, boolean>();
  const isCopy = (path: string): boolean => {
    let found = copies.get(path);
    if (found === undefined) {
      const text = newFile(path);
      const same = resultLines.filter((line) => text.has(line)).length;
      found = same > 0 && same * 2 >= resultLines.length ||
        parents.some((lines) => lines.size === text.size && [...lines].every((l) => text.has(l)));
      copies.set(path, found);
    }
    return found;
  };
  const counts = (path: string, isNew: boolean): boolean =>
    !paths.has(path) && !(isNew && (isWhole || isCopy(path)));

  let left = COMPARISONS;
  const found: Counts = new Map();
  for (const { words, times, isLeft } of missing.values()) {
    const own = [...words.keys()].filter((word) => !known.has(word));
    const wanted = own.length > 0 ? own : [...words.keys()];
    const candidates = wanted.map((word) => byWord.get(word) ?? [])
      .filter((list) => list.length > 0)
      .sort((a, b) => a.length - b.length).slice(0, 3).flatMap((list) => list.slice(0, CANDIDATES));
    const isThere = candidates.some((i) =>
      left-- > 0 && counts(lines[i]!.path, lines[i]!.isNew) &&
      standsAt(lines[i]!, words, wanted) && !(isLeft && isPutAgain(lines[i]!, isRepeated))
    );
    if (!isThere) continue;
    for (const [word, n] of words) found.set(word, countOf(found, word) + n * times);
  }
  const places = [...gained].filter(([path, { isNew }]) => counts(path, isNew));
  for (const [word, n] of found) {
    const room = places.reduce((sum, [, got]) => sum + Math.max(0, countOf(got.words, word)), 0);
    found.set(word, Math.min(n, room));
  }
  return found;
}

/** Whether the merge put nothing in there but lines that a side put in at several places. */
const isPutAgain = (
  { file, isNew, run }: Added,
  isRepeated: (line: string) => boolean,
): boolean => !isNew && file.slice(run.from, run.to).every((words) => isRepeated(keyOf(words)));

/** Whether a line has it, by itself or with the lines next to it. */
function standsAt(
  { file, at, isNew }: Added,
  words: Counts,
  wanted: readonly string[],
): boolean {
  const size = sum(words);
  const limit = size * (isNew ? MORE.inNew : MORE.inOld);
  for (const [before, after] of [[0, 0], [1, 0], [0, 1], [1, 1]] as const) {
    const together = file.slice(Math.max(0, at - before), at + after + 1).flat();
    if (together.length > limit) continue;
    const counts = countWords(together);
    const own = wanted.filter((word) => counts.has(word)).length;
    if (own * 2 > wanted.length && shared(words, counts).found * 2 >= size) return true;
  }
  return false;
}

const sum = (counts: Counts): number => [...counts.values()].reduce((n, more) => n + more, 0);

const plain = (data: Uint8Array | null): string =>
  data ? Buffer.from(data.buffer, data.byteOffset, data.length).toString("latin1") : "";

/** A diff is a record of work, and no place for it. */
const isPatch = (db: ObjectReader, version: Version): boolean =>
  /^@@ -\d+(,\d+)? \+\d+(,\d+)? @@/m.test(plain(textOf(db, version)));

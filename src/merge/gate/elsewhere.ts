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
import type { ObjectReader } from "../../git/types.ts";
import { sameVersion, type Version } from "../entry.ts";
import { type AddedLine, type AddedLines, addedLines, type ChangedFile } from "./added-lines.ts";
import { countOf, type Counts, countWords, shared } from "./words.ts";
import { type Missing, missingLines, type MovedFrom } from "./missing.ts";
import { isTooLarge, keyOf, splitWords } from "./word-lines.ts";
import type { Difference } from "../tree-paths.ts";

/** So many lines that share a rare word with a missing one are looked at. */
const CANDIDATES = 64;
/** Of one path so many are compared: past that, none stands elsewhere. */
const COMPARISONS = 200_000;
/** Lines elsewhere may say so much more than the one missing: in files that are new, and in others. */
const MORE = { inNew: 1.5, inOld: 2.5 };

/** Tells which words of a path's missing lines stand in lines that other paths got. */
export function linesElsewhere(
  db: ObjectReader,
  baseOf: (path: string) => Version,
  isRepeated: (line: string) => boolean,
): (from: MovedFrom, changes: readonly Difference[]) => Counts {
  const addedBy = addedLines(db, baseOf);
  return (from, changes) => {
    if (isTooLarge(db, from.base, from.result, ...from.sides)) return new Map();
    const missing = missingLines(db, from);
    if (missing.size === 0) return new Map();
    return standing(db, from, missing, addedBy(changes), isRepeated);
  };
}

function standing(
  db: ObjectReader,
  { paths, base, sides, result }: MovedFrom,
  missing: ReadonlyMap<string, Missing>,
  added: AddedLines,
  isRepeated: (line: string) => boolean,
): Counts {
  const known = countWords(splitWords(db, base).flat());
  const isWhole = result.mode !== 0 && [base, ...sides].some((side) => sameVersion(side, result));
  const resultLines = splitWords(db, result).map(keyOf);
  const parents = [base, ...sides].map((side) => new Set(splitWords(db, side).map(keyOf)));
  const copies = new Map<ChangedFile, boolean>();
  const isCopy = (file: ChangedFile): boolean => {
    let found = copies.get(file);
    if (found === undefined) {
      const text = file.newLines;
      const same = resultLines.filter((line) => text.has(line)).length;
      found = same > 0 && same * 2 >= resultLines.length ||
        parents.some((lines) => lines.size === text.size && [...lines].every((l) => text.has(l)));
      copies.set(file, found);
    }
    return found;
  };
  const counts = (file: ChangedFile): boolean =>
    !paths.has(file.path) && !(file.isNew && (isWhole || isCopy(file)));

  let left = COMPARISONS;
  const found: Counts = new Map();
  for (const { words, times, isLeft } of missing.values()) {
    const own = [...words.keys()].filter((word) => !known.has(word));
    const wanted = own.length > 0 ? own : [...words.keys()];
    const candidates = wanted.map((word) => added.linesWith(word))
      .filter((list) => list.length > 0)
      .sort((a, b) => a.length - b.length).slice(0, 3).flatMap((list) => list.slice(0, CANDIDATES));
    const isThere = candidates.some((line) =>
      left-- > 0 && counts(line.file) &&
      standsAt(line, words, wanted) && !(isLeft && isPutAgain(line, isRepeated))
    );
    if (!isThere) continue;
    for (const [word, n] of words) found.set(word, countOf(found, word) + n * times);
  }
  for (const [word, n] of found) {
    let room = 0;
    for (const file of added.filesWith(word)) {
      if (room >= n) break;
      if (counts(file)) room += Math.max(0, countOf(file.gained, word));
    }
    found.set(word, Math.min(n, room));
  }
  return found;
}

/** Whether the merge put nothing in there but lines that a side put in at several places. */
const isPutAgain = (
  { file: { lines, isNew }, run }: AddedLine,
  isRepeated: (line: string) => boolean,
): boolean => !isNew && lines.slice(run.from, run.to).every((words) => isRepeated(keyOf(words)));

/** Whether a line has it, by itself or with the lines next to it. */
function standsAt(
  { file: { lines, isNew }, at }: AddedLine,
  words: Counts,
  wanted: readonly string[],
): boolean {
  const size = sum(words);
  const limit = size * (isNew ? MORE.inNew : MORE.inOld);
  for (const [before, after] of [[0, 0], [1, 0], [0, 1], [1, 1]] as const) {
    const together = lines.slice(Math.max(0, at - before), at + after + 1).flat();
    if (together.length > limit) continue;
    const counts = countWords(together);
    const own = wanted.filter((word) => counts.has(word)).length;
    if (own * 2 > wanted.length && shared(words, counts).found * 2 >= size) return true;
  }
  return false;
}

const sum = (counts: Counts): number => [...counts.values()].reduce((n, more) => n + more, 0);

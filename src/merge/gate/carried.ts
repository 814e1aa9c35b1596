/** Lines that a side wrote in a conflict and that the merge has at another place: the code they belong to moved. */
import { classifyLines, type Lines, splitLines } from "../text/lines.ts";
import { lineOf, slice } from "./layout.ts";
import { withoutBlanks } from "./prepared.ts";
import { countKeys, numberOf } from "./tally.ts";
import {
  countOf,
  countWords,
  type KnownCounts,
  shared,
  wordCounts,
  wordList,
  type WordSource,
} from "./words.ts";

/** Of the four texts; the sides are 1 and 2. */
export const BASE = 0;
export const RESULT = 3;

const IMPORT = /^\s*(?:import|from|use|using|require|#\s*include)\b|= require\(/;

function counter(keys: Int32Array): (key: number) => number {
  const times = countKeys(keys);
  return (key) => numberOf(times, key);
}

/**
 * Tells whether a line of a side stands in the result: as it is, formatted, or with most of its words in one stretch written by hand.
 * `old` are the words that stood at its place before.
 * @param bare the classes of each text's lines, formatting aside
 * @param elsewhere words that the merge moved to other files
 */
export function carriedLines(
  lines: readonly Lines[],
  bare: readonly Int32Array[],
  elsewhere: () => WordSource,
): (side: 1 | 2, line: number, old: KnownCounts) => boolean {
  const keys = classifyLines(lines.map(({ data }) => splitLines(withoutBlanks(data)))).ids;
  const [counts, bareCounts] = [keys.map(counter), bare.map(counter)];
  const words = lines.map(({ data }) => wordCounts(data));
  const byHand = stretches(
    [...bare[RESULT]!].map((key, i) =>
      [BASE, 1, 2].some((text) => bareCounts[text]!(key) > 0)
        ? null
        : wordList(slice(lines[RESULT]!, i, 1))
    ),
  );
  return (side, line, old) => {
    const other = 3 - side;
    const times = counts.map((count) => count(keys[side]![line]!));
    const deleted = Math.max(0, times[BASE]! - times[other]!);
    // An equal line that the other side put elsewhere may mean something else there, unless it is an import.
    const isSides = times[BASE]! > 0 || times[RESULT]! > times[other]! ||
      IMPORT.test(lineOf(lines[side]!, line));
    if (isSides && times[RESULT]! >= times[side]! - deleted) return true;
    const alike = bareCounts.map((count) => count(bare[side]![line]!));
    if (alike[BASE] === 0 && alike[RESULT]! >= alike[side]! + alike[other]!) return true;

    const all = wordList(slice(lines[side]!, line, 1));
    const fresh = all.filter((word) => !old.has(word));
    // Breaking the other side's line anew writes no word.
    const gained = (word: string): number =>
      fresh.length === 0
        ? Infinity
        : Math.max(0, countOf(words[RESULT]!, word) - countOf(words[other]!, word));
    const [wanted, whole] = [countWords(fresh.length > 0 ? fresh : all), countWords(all)];
    return byHand.some((stretch) => {
      const moved = (word: string): number => countOf(elsewhere(), word);
      const { found, total } = shared(wanted, {
        get: (word) => Math.min(countOf(stretch, word), gained(word)) + moved(word),
      });
      // One word in common is chance.
      const alike = shared(whole, { get: (word) => countOf(stretch, word) + moved(word) });
      return total > 0 && found * 2 >= total &&
        (found > 1 && found * 2 > total || alike.found * 2 > alike.total ||
          shared(wanted, elsewhere()).found * 2 >= total);
    });
  };
}

/** More stretches than this are taken as one, so that the cost stays linear. */
const MAX_STRETCHES = 200;

/** The words of each run of lines that aren't null; one run at least, be it empty. */
function stretches(lines: readonly (readonly string[] | null)[]): KnownCounts[] {
  const runs: (readonly string[])[][] = [[]];
  for (const words of lines) {
    if (words !== null) runs.at(-1)!.push(words);
    else if (runs.at(-1)!.length > 0) runs.push([]);
  }
  return (runs.length > MAX_STRETCHES ? [runs.flat()] : runs).map((run) => countWords(run.flat()));
}

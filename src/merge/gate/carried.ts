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
 * Tells whether a line of a side stands in the result: as it is, formatted, or with its new words in lines written by hand.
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
  const byHand = countWords(
    [...bare[RESULT]!].flatMap((key, i) =>
      [BASE, 1, 2].some((text) => bareCounts[text]!(key) > 0)
        ? []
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
    const { found, total } = shared(countWords(fresh.length > 0 ? fresh : all), {
      get: (word) => Math.min(countOf(byHand, word), gained(word)) + countOf(elsewhere(), word),
    });
    return total > 0 && found * 2 >= total;
  };
}

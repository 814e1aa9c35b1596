/** Whether later commits changed a file at the places where a merge lost something. */
import { Buffer } from "node:buffer";
import { diffLines } from "../text/diff.ts";
import { classifyLines, splitLines } from "../text/lines.ts";
import type { Abridged } from "./abridged.ts";
import { around } from "./around.ts";
import { withoutRemarks } from "./contains.ts";
import type { Place } from "./layout.ts";
import { coarse } from "./spelling.ts";
import { wordList } from "./words.ts";

/**
 * Whether what became of `old` changes or deletes a line in each of the places, or beside a place that has
 * none: lines put in beside them reach nothing. Word by word, so that lines may be broken anew everywhere.
 */
export function reaches(old: Uint8Array, now: Uint8Array, places: readonly Place[]): boolean {
  // What is respelled depends on layout, so it may hide a change but must not make one.
  return [coarse, (text: Uint8Array) => text].every((spell) =>
    changesWords(withoutRemarks(spell(old)), withoutRemarks(spell(now)), places)
  );
}

function changesWords(old: Uint8Array, now: Uint8Array, places: readonly Place[]): boolean {
  const before = wordLines(old);
  const after = wordLines(now);
  if (before.lines.length === 0) return true;
  const { ids, tables } = classifyLines(
    [before, after].map(({ lines }) =>
      splitLines(Buffer.from(lines.flat().join("\n") + "\n", "latin1"))
    ),
  );
  const changes = diffLines(ids[0]!, ids[1]!, tables, "bounded");
  const left = counted(after.lines);
  for (const [line, n] of counted(before.lines)) left.set(line, (left.get(line) ?? 0) - n);
  /** A line that isn't there any more, and of which words were changed: not only where it ends. */
  const isChanged = (line: number): boolean => {
    if (before.lines[line]!.length === 0 || left.get(before.lines[line]!.join(" "))! >= 0) {
      return false;
    }
    const [first, end] = [before.first[line]!, before.first[line + 1]!];
    return around(changes, first, end).some(({ at, removed, newAt, added }) =>
      removed > 0 ? at < end && at + removed > first : at > first && at < end ||
        at === end && after.lineOf[newAt - 1] === after.lineOf[newAt] ||
        at === first && after.lineOf[newAt + added - 1] === after.lineOf[newAt + added]
    );
  };
  /** The nearest line with a word, `step` lines on. */
  const beside = (line: number, step: 1 | -1): number[] => {
    let i = line;
    while (before.lines[i]?.length === 0) i += step;
    return before.lines[i] === undefined ? [] : [i];
  };
  return places.every(({ from, to }) => {
    const inside = Array.from({ length: to - from }, (_, n) => from + n)
      .filter((line) => (before.lines[line]?.length ?? 0) > 0);
    return (inside.length > 0 ? inside : [...beside(from - 1, -1), ...beside(to, 1)])
      .some(isChanged);
  });
}

/** The same for a long file, by excerpts. */
export function reachesIn(excerpts: Abridged | null, places: readonly Place[]): boolean {
  if (excerpts === null || places.length === 0) return false;
  const found = places.map(excerpts.find);
  if (!found.every((place) => place !== null)) return false;
  return reaches(excerpts.texts[0]!, excerpts.texts[1]!, found);
}

interface WordLines {
  readonly lines: readonly (readonly string[])[];
  /** Number of each line's first word, and past the last line the number of words. */
  readonly first: readonly number[];
  /** Which line each word is in. */
  readonly lineOf: readonly number[];
}

function wordLines(data: Uint8Array): WordLines {
  const text = splitLines(data);
  const lines: string[][] = [];
  const first = [0];
  const lineOf: number[] = [];
  for (let i = 0; i < text.count; i++) {
    const words = wordList(data.subarray(text.starts[i], text.starts[i + 1]));
    lines.push(words);
    for (const _ of words) lineOf.push(i);
    first.push(lineOf.length);
  }
  return { lines, first, lineOf };
}

function counted(lines: readonly (readonly string[])[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const words of lines) {
    const line = words.join(" ");
    counts.set(line, (counts.get(line) ?? 0) + 1);
  }
  return counts;
}

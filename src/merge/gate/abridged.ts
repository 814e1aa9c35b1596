/**
 * The rules for lines keep some kilobytes for each line, so a long file is judged by excerpts: the same stretches
 * are left out of all its versions.
 *
 * ```text
 *  short enough ─────────────────────────────────────────────────▶ whole
 *  else ─────────────────────────────────────────────────────────▶ what any version changed, with context
 *  still too long ───────────────────────────────────────────────▶ where the result isn't what merging gives
 *  still too long ───────────────────────────────────────────────▶ not judged by lines
 * ```
 */
import { Buffer } from "node:buffer";
import type { Steps } from "../steps.ts";
import { type Change, diffLines } from "../text/diff.ts";
import { classifyLines, type Lines, splitLines } from "../text/lines.ts";
import { type Place, slice } from "./layout.ts";
import type { Loss } from "./loss.ts";
import { MAX_BYTES } from "./reformatted.ts";

/** Lines kept on either side of a change. */
const CONTEXT = 100;
/** What is judged at most of each version. */
const MAX_LINES = 100_000;
const MAX_EXCERPT_BYTES = 8_000_000;

const [RESULT, MERGED] = [3, 4];

export interface Abridged {
  /** Base, ours, theirs, the result and what merging gives. */
  readonly texts: readonly Uint8Array[];
  /** A loss found in `texts`, with the line numbers of the files. */
  renumber(loss: Loss): Loss;
  /** Where a place of the base is in its excerpt; null if it is left out. */
  find(place: Place): Place | null;
}

/** Lines `[from, to)`. */
type Span = [from: number, to: number];

/** @returns null when too much differs */
export function* abridge(texts: readonly Uint8Array[]): Steps<Abridged | null> {
  const lines = texts.map(splitLines);
  const isShort = ({ data, count }: Lines) => data.length <= MAX_BYTES && count <= MAX_LINES;
  if (lines.every(isShort)) return { texts, renumber: (loss) => loss, find: (place) => place };
  const { diffs, part, changed, edited: blocks } = yield* compareAll(lines);
  const edited = blocks.map((one) => one[0]!);
  for (const wanted of [changed, edited]) {
    const padded = wanted.map(([from, to]): Span => [
      Math.max(0, from - CONTEXT),
      Math.min(lines[0]!.count, to + CONTEXT),
    ]);
    // No excerpt begins or ends within a change.
    let next = 0;
    const spans = joined([...padded, ...changed]).filter(([, to]) => {
      const first = next;
      while (next < wanted.length && wanted[next]![1] <= to) next++;
      return next > first;
    });
    const stretches = inEveryText(spans, diffs);
    const fits = (text: number) =>
      sum(stretches.map((one) => one[text]![1] - one[text]![0])) <= MAX_LINES &&
      sum(stretches.map((one) => part(one, text).length)) <= MAX_EXCERPT_BYTES;
    if (![0, 1, 2, RESULT].every(fits)) continue;
    return {
      texts: lines.map((_, text) => Buffer.concat(stretches.map((one) => part(one, text)))),
      renumber: (loss) => renumbered(loss, stretches),
      find: (place) => placeIn(spans, place),
    };
  }
  return null;
}

/** Of base, ours, theirs, the result and what merging gives: each stretch in which the last two differ. */
export function* editedParts(texts: readonly Uint8Array[]): Steps<Uint8Array[][]> {
  const { edited, part } = yield* compareAll(texts.map(splitLines));
  return edited.map((stretch) => texts.map((_, text) => part(stretch, text)));
}

function* compareAll(lines: readonly Lines[]) {
  const { ids, tables } = classifyLines(lines);
  const diffs: Change[][] = [[]];
  for (const other of ids.slice(1)) {
    yield;
    diffs.push(diffLines(ids[0]!, other, tables, "bounded"));
  }
  const part = (stretch: readonly Span[], text: number) =>
    slice(lines[text]!, stretch[text]![0], stretch[text]![1] - stretch[text]![0]);
  const changed = joined(diffs.flat().map(({ at, removed }) => [at, at + removed]));
  const edited = inEveryText(changed, diffs)
    .filter((one) => Buffer.compare(part(one, RESULT), part(one, MERGED)) !== 0);
  return { diffs, part, changed, edited };
}

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

/** In order, and those that touch as one. */
function joined(spans: Span[]): Span[] {
  const all: Span[] = [];
  for (const [from, to] of spans.sort((a, b) => a[0] - b[0])) {
    const last = all.at(-1);
    if (last && from <= last[1]) last[1] = Math.max(last[1], to);
    else all.push([from, to]);
  }
  return all;
}

/** For each span of the base, what every text made of it. */
function inEveryText(spans: readonly Span[], diffs: readonly Change[][]): Span[][] {
  const ofTexts = diffs.map((changes) => {
    let [next, shift] = [0, 0];
    const shiftBefore = (line: number): number => {
      for (; next < changes.length && changes[next]!.at < line; next++) {
        shift += changes[next]!.added - changes[next]!.removed;
      }
      return shift;
    };
    return spans.map(([from, to]): Span => [from + shiftBefore(from), to + shiftBefore(to + 1)]);
  });
  return spans.map((_, i) => ofTexts.map((ofText) => ofText[i]!));
}

function placeIn(spans: readonly Span[], place: Place): Place | null {
  let before = 0;
  for (const [from, to] of spans) {
    if (place.from <= to && place.to >= from) {
      const at = (line: number) => before + Math.min(Math.max(line, from), to) - from;
      return { from: at(place.from), to: at(place.to) };
    }
    before += to - from;
  }
  return null;
}

function renumbered(loss: Loss, stretches: readonly Span[][]): Loss {
  /** From 0. */
  const lineIn = (text: number, line: number): number => {
    for (const [i, stretch] of stretches.entries()) {
      const [from, to] = stretch[text]!;
      if (line < to - from || i === stretches.length - 1) return from + line;
      line -= to - from;
    }
    return line;
  };
  const numbers = (text: number, words: string) =>
    words.replace(/\d+/g, (n) => String(lineIn(text, Number(n) - 1) + 1));
  return {
    ...loss,
    // As `ranges` writes them: of a side's version, or else of what merging gives.
    what: loss.what.replace(/\blines? [\d, -]*\d/g, (all) => numbers(loss.parent || MERGED, all)),
    regions: loss.regions.map((region) => numbers(RESULT, region)),
    places: loss.places.map(({ from, to }) => ({
      from: lineIn(RESULT, from),
      to: to > from ? lineIn(RESULT, to - 1) + 1 : lineIn(RESULT, from),
    })),
  };
}

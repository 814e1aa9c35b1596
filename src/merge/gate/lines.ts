/** Texts as the gate compares them: line by line, with all whitespace removed. */
import { asBuffer } from "../../git/objects/oid.ts";
import { type Change, diffLines } from "../text/diff.ts";
import { classifyLines, type Lines, splitLines } from "../text/lines.ts";

export interface Text {
  /** One number for each line. Lines that differ only in whitespace have the same number. */
  readonly ids: Int32Array;
  isBlank(line: number): boolean;
  /** The line without its whitespace, as a byte string. */
  key(line: number): string;
  /** The line as it is in the file, as a byte string. */
  source(line: number): string;
}

/** A half-open range of 0-based lines. It is empty at a place between two lines. */
export interface Range {
  readonly from: number;
  readonly to: number;
}

export interface Comparison {
  readonly texts: readonly Text[];
  /** The line numbers in `Text.ids` are below this. */
  readonly distinct: number;
  diff(before: Int32Array, after: Int32Array): readonly Change[];
  /** How often the text has each line, by its id. */
  countLines(text: Text): Int32Array;
}

const LF = 10;

/** Numbers the lines of several versions of a file, so that any two of them can be compared. */
export function compareTexts(contents: readonly Uint8Array[]): Comparison {
  const unique = [...new Set(contents)];
  const stripped = unique.map((data) => splitLines(withoutWhitespace(data)));
  const { ids, classes, tables } = classifyLines(stripped);
  const texts = unique.map((data, i): Text => {
    const lines = stripped[i]!;
    let original: Lines | undefined;
    return {
      ids: ids[i]!,
      isBlank: (line) => lines.data[lines.starts[line]!] === LF,
      key: (line) => lineOf(lines, line),
      source: (line) => lineOf(original ??= splitLines(data), line),
    };
  });
  return {
    texts: contents.map((data) => texts[unique.indexOf(data)]!),
    distinct: classes,
    diff: (before, after) => before === after ? [] : diffLines(before, after, tables),
    countLines(text) {
      const counts = new Int32Array(classes);
      for (const id of text.ids) counts[id]!++;
      return counts;
    },
  };
}

/** The lines of a text that are not blank, without their whitespace. */
export const keysOf = (data: Uint8Array): string[] =>
  asBuffer(withoutWhitespace(data)).toString("latin1").split("\n").filter((key) => key !== "");

/** The numbers of the lines in a range that are not blank. */
export function filledLines(text: Pick<Text, "isBlank">, from: number, count: number): number[] {
  const lines: number[] = [];
  for (let line = from; line < from + count; line++) if (!text.isBlank(line)) lines.push(line);
  return lines;
}

/** The runs of letters and digits in a line. A line such as `});` has none. */
export const wordsOf = (line: string): string[] => line.match(/[\w\x80-\xff]+/g) ?? [];
export const hasWords = (line: string): boolean => /[\w\x80-\xff]/.test(line);

/** What became of one text in another. */
export interface Edit {
  /** How often each line was inserted and deleted, by its id. */
  readonly inserted: Int32Array;
  readonly deleted: Int32Array;
  /** Where a range is afterwards, and whether a line in it changed or one was inserted or deleted next to it. */
  follow(range: Range): Range & { readonly isChanged: boolean };
}

export function editBetween(
  { diff, distinct }: Comparison,
  before: Pick<Text, "ids" | "isBlank">,
  after: Text,
): Edit {
  const changes = diff(before.ids, after.ids);
  const [inserted, deleted] = [new Int32Array(distinct), new Int32Array(distinct)];
  const isBlankOnly = changes.map(({ at, removed, newAt, added }) => {
    const [gone, fresh] = [filledLines(before, at, removed), filledLines(after, newAt, added)];
    for (const line of gone) deleted[before.ids[line]!]!++;
    for (const line of fresh) inserted[after.ids[line]!]!++;
    return gone.length + fresh.length === 0;
  });
  /** How far the lines after change `i` have moved. */
  const shift = (i: number): number => {
    const change = changes[i];
    return change ? change.newAt + change.added - change.at - change.removed : 0;
  };
  return {
    inserted,
    deleted,
    follow({ from, to }) {
      let first = 0;
      for (let high = changes.length; first < high;) {
        const middle = (first + high) >> 1;
        if (changes[middle]!.at + changes[middle]!.removed < from) first = middle + 1;
        else high = middle;
      }
      let end = first;
      let isChanged = false;
      for (; end < changes.length && changes[end]!.at <= to; end++) isChanged ||= !isBlankOnly[end];
      const last = end > first ? changes[end - 1]!.at + changes[end - 1]!.removed : to;
      return {
        from: Math.min(from, changes[first]?.at ?? from) + shift(first - 1),
        to: Math.max(to, last) + shift(end - 1),
        isChanged,
      };
    },
  };
}

/** Also removes a byte order mark, and ends the last line. */
function withoutWhitespace(data: Uint8Array): Uint8Array {
  const result = new Uint8Array(data.length + 1);
  const hasBom = data[0] === 0xef && data[1] === 0xbb && data[2] === 0xbf;
  let length = 0;
  for (let i = hasBom ? 3 : 0; i < data.length; i++) {
    const byte = data[i]!;
    if (byte === LF || (byte !== 32 && (byte < 9 || byte > 13))) result[length++] = byte;
  }
  if (data.length > 0 && data[data.length - 1] !== LF) result[length++] = LF;
  return result.subarray(0, length);
}

function lineOf({ data, starts }: Lines, line: number): string {
  const end = starts[line + 1]!;
  return asBuffer(data).toString("latin1", starts[line], data[end - 1] === LF ? end - 1 : end);
}

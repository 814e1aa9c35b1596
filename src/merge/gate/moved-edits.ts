/** Edits that one side made in code which the other moved to another file, and where that code stands in a text. */
import { Buffer } from "node:buffer";
import type { ObjectReader } from "../../git/types.ts";
import type { Side } from "../entry.ts";
import type { PairedVersions } from "../rename-state.ts";
import type { Steps } from "../steps.ts";
import { type Change, diffLines } from "../text/diff.ts";
import { classifyLines, type Lines, splitLines } from "../text/lines.ts";
import type { Difference } from "../tree-paths.ts";
import { unformatted } from "./contains.ts";
import { lineOf, type Place } from "./layout.ts";
import { isFormatterRun as isFormatted } from "./one-side.ts";
import { coarse } from "./spelling.ts";
import { readTexts, textOf } from "./texts.ts";
import { isTooLarge } from "./word-lines.ts";

/** So many of a side's changed files are searched. */
const FILES = 400;
/** So far from an edit a line with a word is looked for. */
const CONTEXT = 6;

/** Lines are trimmed, and none is blank. */
export interface MovedEdit {
  /** Where the side made it, and the code came from. */
  readonly path: string;
  readonly side: Side;
  readonly change: Change;
  readonly old: readonly string[];
  readonly now: readonly string[];
  /** The lines up to the nearest one with a word, if that moved too; else none. */
  readonly before: readonly string[];
  readonly after: readonly string[];
  /** A formatter may have made it. */
  readonly isLayout: boolean;
  /** The side did nothing to the file but run one. */
  readonly isFormatterRun: boolean;
}

const trimmed = (text: Lines): string[] =>
  Array.from({ length: text.count }, (_, i) => lineOf(text, i).trim());
const hasWord = (line: string): boolean => /[\w\x80-\xff]/.test(line);

/** Where the old or the new lines of each edit stand in a text, beside a neighbour of theirs; between both, if they have no word. */
export function locate(
  text: Uint8Array | null,
  edits: readonly MovedEdit[],
  which: "old" | "now" = "old",
): Map<MovedEdit, Place> {
  const found = new Map<MovedEdit, Place>();
  if (text === null || edits.length === 0) return found;
  const all = trimmed(splitLines(text));
  const numbers = [...all.keys()].filter((i) => all[i] !== "");
  const lines = numbers.map((i) => all[i]!);
  const places = Map.groupBy(lines.keys(), (i) => lines[i]!);
  const find = (before: readonly string[], own: readonly string[], after: readonly string[]) => {
    const sought = [...before, ...own, ...after];
    const counts = sought.map((line) => places.get(line)?.length ?? 0);
    const lead = counts.indexOf(counts.reduce((a, b) => Math.min(a, b)));
    const at = places.get(sought[lead]!)?.find((i) =>
      sought.every((line, n) => lines[i - lead + n] === line)
    );
    return at === undefined ? undefined : at - lead + before.length;
  };
  for (const edit of edits) {
    const { before, after, [which]: own } = edit;
    const at = own.some(hasWord)
      ? (before.length > 0 ? find(before, own, []) : undefined) ??
        (after.length > 0 ? find([], own, after) : undefined)
      : before.length > 0 && after.length > 0
      ? find(before, own, after)
      : undefined;
    if (at === undefined) continue;
    const from = numbers[at]!;
    found.set(edit, { from, to: own.length === 0 ? from : numbers[at + own.length - 1]! + 1 });
  }
  return found;
}

/** What `side` changed in a file of which the other side has neither those lines nor a neighbour any more. */
function editsIn(
  db: ObjectReader,
  path: string,
  { base, ours, theirs }: PairedVersions,
  side: Side,
): MovedEdit[] {
  if (isTooLarge(db, base, ours, theirs)) return [];
  const data = readTexts(db, side === 1 ? [base, ours, theirs] : [base, theirs, ours]);
  if (!data) return [];
  const texts = data.map(splitLines);
  const { ids, tables } = classifyLines(texts);
  const [was, is] = [trimmed(texts[0]!), trimmed(texts[1]!)];
  const gone = new Uint8Array(was.length);
  for (const { at, removed } of diffLines(ids[0]!, ids[2]!, tables, "bounded")) {
    gone.fill(1, at, at + removed);
  }
  const beside = (from: number, step: 1 | -1): string[] => {
    const lines: string[] = [];
    for (let i = from; was[i] !== undefined && Math.abs(i - from) < CONTEXT; i += step) {
      if (was[i] !== "") lines.push(was[i]!);
      if (hasWord(was[i]!)) return !gone[i] ? [] : step === 1 ? lines : lines.reverse();
    }
    return [];
  };
  const bare = (lines: readonly string[]) =>
    unformatted(coarse(Buffer.from(lines.join("\n"), "latin1")));
  const changes = diffLines(ids[0]!, ids[1]!, tables, "bounded");
  let wasFormatted: boolean | undefined;
  return changes.flatMap((change) => {
    const { at, removed, newAt, added } = change;
    const lines = was.slice(at, at + removed);
    const [before, after] = [beside(at - 1, -1), beside(at + removed, 1)];
    if (before.length + after.length === 0) return [];
    if (lines.some((line, n) => !gone[at + n] && hasWord(line))) return [];
    const [old, now] = [lines.filter(Boolean), is.slice(newAt, newAt + added).filter(Boolean)];
    if (old.join("\n") === now.join("\n")) return [];
    const isFormatterRun = wasFormatted ??= isFormatted(data[0]!, data[1]!, changes);
    const isLayout = isFormatterRun || bare(old) === bare(now);
    return [{ path, side, change, old, now, before, after, isLayout, isFormatterRun }];
  });
}

/**
 * By file: the edits of code that one side moved there, which the other made where it came from.
 * @param changesOf what a side changed since the merge base
 */
export function* movedEdits(
  db: ObjectReader,
  conflicts: ReadonlyMap<string, PairedVersions>,
  changesOf: (side: Side) => readonly Difference[],
): Steps<Map<string, MovedEdit[]>> {
  const moved = new Map<string, MovedEdit[]>();
  for (const side of [1, 2] as const) {
    let edits: MovedEdit[] = [];
    for (const [path, versions] of conflicts) {
      yield;
      edits = edits.concat(editsIn(db, path, versions, side));
    }
    if (edits.length === 0) continue;
    for (const { path, left, right } of changesOf(side === 1 ? 2 : 1).slice(0, FILES)) {
      yield;
      if (isTooLarge(db, left, right)) continue;
      const there = [...locate(textOf(db, right), edits.filter((one) => one.path !== path)).keys()];
      if (there.length === 0) continue;
      const old = locate(textOf(db, left), there);
      const came = there.filter((one) => !old.has(one));
      if (came.length > 0) moved.set(path, [...moved.get(path) ?? [], ...came]);
    }
  }
  return moved;
}

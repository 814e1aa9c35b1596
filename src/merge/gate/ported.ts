/**
 * Code that one side moved to another file while the other took lines out of it. Git reports the conflict in the old file,
 * and it has to be settled in the new one.
 *
 * ```text
 *  the new file lacks those lines ──────────▶ nothing of the mover's is lost
 *  it has lines that the other side deleted ▶ the deletion is lost
 * ```
 */
import { Buffer } from "node:buffer";
import { shellPath, shownPath } from "../../git/path-quote.ts";
import type { ObjectReader } from "../../git/types.ts";
import type { Side, Version } from "../entry.ts";
import type { Overlay } from "../overlay.ts";
import type { PairedVersions } from "../rename-state.ts";
import { pathText } from "../state.ts";
import type { Steps } from "../steps.ts";
import { diffLines } from "../text/diff.ts";
import { classifyLines, type Lines, splitLines } from "../text/lines.ts";
import type { Difference } from "../tree-paths.ts";
import { lineOf, SHOWN_LINES, slice } from "./layout.ts";
import { type Loss, lossAt, type PathVersions } from "./loss.ts";
import { readTexts, textOf } from "./texts.ts";
import { isTooLarge } from "./word-lines.ts";

/** So many of a side's changed files are searched. */
const FILES = 400;

/** Lines that a side took out of a file, known by a neighbour too. All are trimmed. */
export interface Removal {
  readonly path: string;
  readonly side: Side;
  readonly lines: readonly string[];
  readonly before: string | undefined;
  readonly after: string | undefined;
  /** Nothing took their place. */
  readonly isDeletion: boolean;
}

const trimmed = (text: Lines): string[] =>
  Array.from({ length: text.count }, (_, i) => lineOf(text, i).trim());
const hasWord = (line: string | undefined): boolean =>
  line !== undefined && /[\w\x80-\xff]/.test(line);

/** Where each of the removals stands in a text, if it does. */
function locate(text: Uint8Array | null, removals: readonly Removal[]): Map<Removal, number> {
  const found = new Map<Removal, number>();
  if (text === null) return found;
  const lines = trimmed(splitLines(text));
  const places = Map.groupBy(lines.keys(), (i) => lines[i]!);
  for (const removal of removals) {
    const { lines: sought, before, after } = removal;
    const lead = sought.findIndex(hasWord);
    const at = places.get(sought[lead]!)?.map((i) => i - lead).find((i) =>
      (hasWord(before) && lines[i - 1] === before ||
        hasWord(after) && lines[i + sought.length] === after) &&
      sought.every((line, n) => lines[i + n] === line)
    );
    if (at !== undefined) found.set(removal, at);
  }
  return found;
}

/** What `side` took out of a file of which the other side has neither those lines nor a neighbour any more. */
function removalsIn(
  db: ObjectReader,
  path: string,
  { base, ours, theirs }: PairedVersions,
  side: Side,
): Removal[] {
  if (isTooLarge(db, base, ours, theirs)) return [];
  const texts = readTexts(db, side === 1 ? [base, ours, theirs] : [base, theirs, ours])?.map(
    splitLines,
  );
  if (!texts) return [];
  const { ids, tables } = classifyLines(texts);
  const old = trimmed(texts[0]!);
  const gone = new Uint8Array(old.length);
  for (const { at, removed } of diffLines(ids[0]!, ids[2]!, tables, "bounded")) {
    gone.fill(1, at, at + removed);
  }
  return diffLines(ids[0]!, ids[1]!, tables, "bounded").flatMap(({ at, removed, added }) => {
    const lines = old.slice(at, at + removed);
    const [before, after] = [at - 1, at + removed].map((i) => gone[i] ? old[i] : undefined);
    const isGone = lines.every((line, n) => gone[at + n] || !hasWord(line));
    return isGone && lines.some(hasWord) && (before ?? after) !== undefined
      ? [{ path, side, lines, before, after, isDeletion: added === 0 }]
      : [];
  });
}

/**
 * By file: the lines that one side moved there, and the other took out where they came from.
 * @param changesOf what a side changed since the merge base
 */
export function* movedRemovals(
  db: ObjectReader,
  conflicts: ReadonlyMap<string, PairedVersions>,
  changesOf: (side: Side) => readonly Difference[],
): Steps<Map<string, Removal[]>> {
  const moved = new Map<string, Removal[]>();
  for (const side of [1, 2] as const) {
    let removals: Removal[] = [];
    for (const [path, versions] of conflicts) {
      yield;
      removals = removals.concat(removalsIn(db, path, versions, side));
    }
    if (removals.length === 0) continue;
    for (const { path, left, right } of changesOf(side === 1 ? 2 : 1).slice(0, FILES)) {
      yield;
      if (isTooLarge(db, left, right)) continue;
      const there = [
        ...locate(textOf(db, right), removals.filter((one) => one.path !== path)).keys(),
      ];
      if (there.length === 0) continue;
      const old = locate(textOf(db, left), there);
      const came = there.filter((one) => !old.has(one));
      if (came.length > 0) moved.set(path, [...moved.get(path) ?? [], ...came]);
    }
  }
  return moved;
}

/** The versions as if the mover had left those lines behind. */
export function withoutRemoved(
  db: Overlay,
  versions: PathVersions,
  removals: readonly Removal[],
): PathVersions {
  const without = (version: Version): Version => {
    const data = textOf(db, version);
    const found = locate(data, removals);
    if (data === null || found.size === 0) return version;
    const text = splitLines(data);
    const lines = Array.from({ length: text.count }, (_, i) => slice(text, i, 1));
    for (const [removal, at] of found) lines.fill(new Uint8Array(), at, at + removal.lines.length);
    return { mode: version.mode, oid: db.write("blob", Buffer.concat(lines)) };
  };
  const { ours, theirs, expected } = versions;
  return { ...versions, ours: without(ours), theirs: without(theirs), expected: without(expected) };
}

/** Deleted lines that the result has in the file to which their code moved. */
export function findRevived(
  db: ObjectReader,
  versions: PathVersions,
  removals: readonly Removal[],
): Loss | null {
  const found = [
    ...locate(textOf(db, versions.result), removals.filter(({ isDeletion }) => isDeletion)),
  ];
  if (found.length === 0) return null;
  const { side, path, lines } = found[0]![0];
  const places = found.map(([removal, at]) => ({ from: at, to: at + removal.lines.length }));
  const what = `has lines that moved here from ${
    shownPath(pathText(path))
  }, where that side deleted them`;
  return {
    ...lossAt(versions)("text", side, what, {
      places,
      regions: places.map(({ from, to }) => `${from + 1}-${to}`),
      text: lines.slice(0, SHOWN_LINES).map((line) => Buffer.from(line, "latin1")),
    }),
    advice: `edit ${shellPath(versions.path)} so that those lines are gone there too.`,
  };
}

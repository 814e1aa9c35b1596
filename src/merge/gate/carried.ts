/**
 * Recognizes an edit that has followed its code into another file. One side edits some lines, the other side moves them,
 * and the candidate makes the same edit at their new place, perhaps in a commit after the merge.
 *
 * ```text
 *              the edited file    the other file
 *  base        before, once       -
 *  the mover   -                  before, once
 *  latest                         after
 * ```
 */
import type { Oid } from "../../git/types.ts";
import { isRegular, type Version } from "../entry.ts";
import type { Change } from "../text/diff.ts";
import type { MergeResult } from "../types.ts";
import { addedLines } from "./files.ts";
import { type GateContext, keyOf } from "./finding.ts";
import { compareTexts, filledLines, hasWords, keysOf, type Range, type Text } from "./lines.ts";
import type { Loss, MergedFile } from "./losses.ts";

/** Consecutive lines around an edit, without blank lines and whitespace. */
interface Passage {
  readonly before: readonly string[];
  readonly after: readonly string[];
}

interface Edit {
  readonly added: readonly string[];
  readonly removed: readonly string[];
  /** The edit with each amount of context that can identify its place. */
  readonly passages: readonly Passage[];
}

/** A passage has up to this many unchanged lines on each side. */
const MAX_CONTEXT = 3;
/** Two files may have a single line in common by chance. */
const MIN_MOVED_LINES = 2;

/**
 * Returns a test for whether every edit that the commit `side` made in the conflict of a loss has followed its code.
 * Its `keepsSome` tells whether other edits of that side have stayed in the file.
 * @param latest the tree that the resolution and later commits made of the merge
 */
export function carriedEditSearch(
  { files, graph }: GateContext,
  merged: MergeResult,
  latest: Oid,
): (loss: Loss, file: MergedFile, side: Oid, keepsSome: boolean) => boolean {
  /** The lines that each file has gained (+) and lost (-), as far as they do not yet stand for an edit. */
  const unclaimed = new Map<string, Map<string, number>>();
  /** One conflict may be reported as several losses, but it claims its lines once. */
  const verdicts = new Map<string, boolean>();
  const knownKeys = new Map<Oid, string[]>();

  function count(version: Version, lines: readonly string[]): number {
    const keys = knownKeys.get(version.oid) ?? keysOf(files.text(version) ?? new Uint8Array(0));
    knownKeys.set(version.oid, keys);
    return keys.filter((_, at) => lines.every((line, i) => keys[at + i] === line)).length;
  }

  /** The files that the mover changed, and that were changed again after the automatic merge. */
  function destinations(mover: Oid, { other }: MergedFile) {
    const all = files.trees.differences(merged.baseTree, mover)
      .filter(({ right }) => isRegular(right.mode) && right.oid !== other.oid)
      .map(({ path, left, right }) => ({
        base: left,
        moved: right,
        automatic: files.follow(mover, merged.tree, path),
        now: files.follow(mover, latest, path),
      }))
      .filter(({ automatic, now }) => automatic.oid !== now.oid);
    files.need(all.flatMap((versions) => Object.values(versions)));
    return all;
  }

  /** Counts off lines that `after` has more often than `before`. Returns whether there were enough. */
  function claim(name: string, before: Version, after: Version, lines: readonly string[]): boolean {
    const gains = unclaimed.get(name) ?? addedLines(files, before, after);
    unclaimed.set(name, gains);
    return lines.filter(hasWords).every((key) => {
      const available = gains.get(key) ?? 0;
      gains.set(key, available - 1);
      return available > 0;
    });
  }

  function hasFollowed(edit: Edit, file: MergedFile, mover: Oid): boolean {
    const gone = addedLines(files, file.other, file.base);
    const passages = edit.passages.filter(({ before }) =>
      before.filter(hasWords).every((key) => gone.has(key)) &&
      count(file.base, before) === 1 && count(file.other, before) === 0
    );
    if (passages.length === 0) return false;
    return destinations(mover, file).some(({ base, moved, automatic, now }) =>
      passages.some(({ before, after }) =>
        count(base, before) === 0 && count(moved, before) === 1 && count(now, before) === 0 &&
        count(now, after) > count(automatic, after)
      ) &&
      claim(`+${now.path}`, automatic, now, edit.added) &&
      claim(`-${now.path}`, now, automatic, edit.removed)
    );
  }

  return ({ rule, hunk, origin }, file, side, keepsSome) => {
    if (rule !== 4 || hunk === null || origin === undefined) return false;
    const edits = editsAt(files.text(file.base)!, files.text(file.side)!, origin);
    const added = new Set(edits.flatMap((edit) => edit.added));
    if (!hunk.lines.every((line) => line.sign === "-" && added.has(keyOf(line)))) return false;
    // The edits that stay may need an inserted line, such as an import.
    if (keepsSome && edits.some(({ removed }) => !removed.some(hasWords))) return false;
    const mover = graph.tree(side === merged.ours ? merged.theirs : merged.ours);
    const conflict = [side, file.result.path, origin.from].join("\0");
    if (!verdicts.has(conflict)) {
      verdicts.set(conflict, edits.every((edit) => hasFollowed(edit, file, mover)));
    }
    return verdicts.get(conflict)!;
  };
}

/** The edits that touch a range of the base. */
function editsAt(baseText: Uint8Array, sideText: Uint8Array, { from, to }: Range): Edit[] {
  const { texts, diff } = compareTexts([baseText, sideText]);
  const [base, side] = texts as [Text, Text];
  return diff(base.ids, side.ids)
    .filter(({ at, removed }) => at <= to && at + removed >= from)
    .map((change) => editOf(base, side, change))
    .filter(({ added, removed }) => added.length + removed.length > 0);
}

function editOf(base: Text, side: Text, change: Change): Edit {
  const old = cut(base, change.at, change.removed);
  const now = cut(side, change.newAt, change.added);
  // An inserted line belongs to the moved code only if the lines on both sides of it have moved.
  const least = old.lines.some(hasWords) ? 0 : 1;
  const passages: Passage[] = [];
  for (let up = least; up <= Math.min(MAX_CONTEXT, old.above.length); up++) {
    for (let down = least; down <= Math.min(MAX_CONTEXT, old.below.length); down++) {
      const [before, after] = [old, now].map(({ above, lines, below }) => [
        ...above.slice(Math.max(0, above.length - up)),
        ...lines,
        ...below.slice(0, down),
      ]) as [string[], string[]];
      if (before.filter(hasWords).length >= MIN_MOVED_LINES) passages.push({ before, after });
    }
  }
  return { added: now.lines, removed: old.lines, passages };
}

/** The lines of a text that are not blank: above a range, in it and below it. */
function cut(text: Text, at: number, count: number): Record<"above" | "lines" | "below", string[]> {
  const end = at + count;
  return {
    above: filledLines(text, 0, at).slice(-MAX_CONTEXT).map(text.key),
    lines: filledLines(text, at, count).map(text.key),
    below: filledLines(text, end, text.ids.length - end).slice(0, MAX_CONTEXT).map(text.key),
  };
}

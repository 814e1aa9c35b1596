/**
 * Rules 2 to 4 on the lines of one file: which edits of one side does the result of a merge lack?
 *
 * The edits of both sides are aligned into hunks, as the merge aligns them. An edit is dropped if the result
 * still has the other side's text at that place, and the edit was not made elsewhere in the file either.
 * Where the merge is clean, the other side's text is the base's.
 */
import { countEach } from "../../platform/group-by.ts";
import { joinConflicts, splitConflict } from "../text/conflicts.ts";
import { type Hunk, unstableChunks } from "../text/diff3.ts";
import { hasHigherVersion } from "./exemptions.ts";
import {
  type Comparison,
  editBetween,
  filledLines,
  hasWords,
  type Range,
  type Text,
  wordsOf,
} from "./lines.ts";
import { extendedLines } from "./lists.ts";
import { rewordedIn } from "./reworded.ts";

export interface MergedTexts {
  readonly base: Text;
  /** The side whose edits are looked for. */
  readonly side: Text;
  readonly other: Text;
  readonly result: Text;
  /** Whether a line of `side`, without its whitespace, is the candidate's own and may be reworded. Default: none is. */
  readonly isOwn?: ((key: string) => boolean) | undefined;
}

/** One edit of `side`, as far as `other` has not made it too. */
interface SideEdit {
  readonly rule: 2 | 3 | 4;
  /** The lines of the base that its whole hunk covers. */
  readonly origin: Range;
  /** Its place in `other`. */
  readonly place: Range;
  /** The lines of `side` that it adds. */
  readonly added: readonly number[];
  /** The lines of `other` that it removes. */
  readonly removed: readonly number[];
}

/** Removing a conflict marker that one side committed is no loss. */
const MARKER = /^([<=>])\1{6}(?!\1)/;

/**
 * @returns the dropped edits, each with only its dropped lines and with its place in `result`; and the number
 * of edits that the side made in all
 */
export function droppedEdits(
  comparison: Comparison,
  texts: MergedTexts,
): { dropped: SideEdit[]; total: number } {
  const { base, side, other, result } = texts;
  const { diff } = comparison;
  const hunks = unstableChunks(
    diff(base.ids, other.ids),
    diff(base.ids, side.ids),
    other.ids,
    side.ids,
  );
  const edits = hunks.flatMap((hunk) =>
    hunk.take === "ours" ? [] : editsIn(comparison, texts, hunk)
  );
  if (edits.length === 0) return { dropped: [], total: 0 };

  // A count falls below 0 if the edits insert or delete that line more often than the result does.
  const { inserted, deleted, follow } = editBetween(comparison, other, result);
  for (const { added, removed } of edits) {
    for (const line of added) inserted[side.ids[line]!]!--;
    for (const line of removed) deleted[other.ids[line]!]!--;
  }
  let resolution: Resolution | undefined;
  let isEdited: ((place: Range) => boolean) | undefined;
  const isExtended = extendedLines(base, side);
  const dropped: SideEdit[] = [];
  for (const edit of edits) {
    const { rule, origin, place: { from, to } } = edit;
    let added = edit.added.filter((line) =>
      inserted[side.ids[line]!]! < 0 && !MARKER.test(side.key(line))
    );
    const removed = edit.removed.filter((line) => deleted[other.ids[line]!]! < 0);
    if (added.length + removed.length === 0) continue;
    const place = follow(edit.place);
    const isChanged = place.isChanged &&
      (rule !== 4 || (isEdited ??= editedByHand(comparison, texts, hunks))(edit.place));
    if (isChanged && rule !== 3) continue;
    if (rule !== 2) {
      const isOutdated = hasHigherVersion(filledLines(other, from, to - from).map(other.key));
      const kept = filledLines(result, place.from, place.to - place.from).map(result.source);
      added = added.filter((line) =>
        !isOutdated(side.key(line)) && !isExtended(side.source(line), kept)
      );
    }
    const count = wordy(texts, { added, removed });
    // Lines such as `}` are left over when the rest of an edit was moved or excused.
    if (count === 0 && (wordy(texts, edit) > 0 || added.length + removed.length === 0)) continue;
    const isPartial = count < wordy(texts, edit);
    if (isChanged) {
      resolution ??= resolutionOf(comparison, texts);
      // New lines at this place may stand for some of the side's, but not for all of them.
      if (resolution.hasNewLines(place) && isPartial) continue;
      const { hasLine, newLines } = resolution;
      const isReworded = rewordedIn(
        newLines(place),
        filledLines(other, from, to - from).map(other.source),
      );
      const survives = (line: number) =>
        hasLine(line) || isReworded(side.source(line)) && texts.isOwn?.(side.key(line));
      if (added.every(survives)) continue;
    }
    // If only some of the inserted lines are gone, one part of the conflict was resolved to the other side.
    dropped.push({ rule: rule === 3 && isPartial ? 4 : rule, origin, place, added, removed });
  }
  return { dropped, total: edits.length };
}

/**
 * Whether a line that `side` added to `base` is still in its place. Other work may have that line by chance, so
 * every word that `side` brought into the file must be there too. Without such words, none may be back at its old count.
 */
export function keepsAddition(comparison: Comparison, base: Text, side: Text, now: Text): boolean {
  const [inBase, inSide] = [comparison.countLines(base), comparison.countLines(side)];
  const { deleted } = editBetween(comparison, side, now);
  const isKept = (id: number): boolean => inSide[id]! > inBase[id]! && deleted[id] === 0;
  if (!side.ids.some((id, line) => isKept(id) && hasWords(side.key(line)))) return false;
  const countWords = (text: Text): Map<string, number> =>
    countEach([...text.ids].flatMap((_, line) => wordsOf(text.source(line))));
  const [old, kept] = [countWords(base), countWords(now)];
  const added = [...countWords(side)].filter(([word, count]) => count > (old.get(word) ?? 0));
  const brought = added.filter(([word]) => !old.has(word));
  return (brought.length > 0 ? brought : added).every(([word]) => kept.get(word) !== old.get(word));
}

/**
 * Returns a test for whether the result differs at a place of `other` from the merge that takes `other` in every conflict.
 * Among repeated lines, a diff against `other` alone can move a clean edit next to a conflict.
 */
function editedByHand(
  comparison: Comparison,
  { side, other, result }: MergedTexts,
  hunks: readonly Hunk[],
): (place: Range) => boolean {
  const clean = hunks.filter(({ take }) => take === "theirs");
  const ids: number[] = [];
  const blanks: boolean[] = [];
  function copy(text: Text, from: number, to: number): void {
    for (let line = from; line < to; line++) {
      ids.push(text.ids[line]!);
      blanks.push(text.isBlank(line));
    }
  }
  const starts = new Int32Array(other.ids.length + 1);
  let next = 0;
  function copyOther(to: number): void {
    for (let line = next; line <= to; line++) starts[line] = ids.length + line - next;
    copy(other, next, to);
  }
  for (const { ours, oursCount, theirs, theirsCount } of clean) {
    copyOther(ours);
    copy(side, theirs, theirs + theirsCount);
    next = ours + oursCount;
  }
  copyOther(other.ids.length);
  const merged = { ids: Int32Array.from(ids), isBlank: (line: number) => blanks[line]! };
  const { follow } = editBetween(comparison, merged, result);
  return ({ from, to }) => follow({ from: starts[from]!, to: starts[to]! }).isChanged;
}

const wordy = (
  { side, other }: MergedTexts,
  { added, removed }: Pick<SideEdit, "added" | "removed">,
): number => [...added.map(side.key), ...removed.map(other.key)].filter(hasWords).length;

function editsIn(comparison: Comparison, texts: MergedTexts, hunk: Hunk): SideEdit[] {
  const { base, side, other } = texts;
  const old = filledLines(base, hunk.base, hunk.baseCount);
  const sides = filledLines(side, hunk.theirs, hunk.theirsCount);
  const others = filledLines(other, hunk.ours, hunk.oursCount);
  const rule = hunk.take !== "conflict" ? 2 : old.length === 0 ? 3 : 4;
  const origin = { from: hunk.base, to: hunk.base + hunk.baseCount };

  const counts = new Map<number, [base: number, side: number, other: number]>();
  ([[base, old], [side, sides], [other, others]] as const).forEach(([text, lines], i) => {
    for (const line of lines) {
      const id = text.ids[line]!;
      if (!counts.has(id)) counts.set(id, [0, 0, 0]);
      counts.get(id)![i]!++;
    }
  });
  /** Whether the side, unlike the other, added (1) or removed (-1) one more of this line. Counts it off. */
  const take = (id: number, sign: 1 | -1): boolean => {
    const count = counts.get(id)!;
    if (sign * (count[1] - count[0]) <= 0 || sign * (count[1] - count[2]) <= 0) return false;
    count[1] -= sign;
    return true;
  };
  const edits = (rule === 4 ? markedConflicts(comparison, texts, hunk) : [hunk]).map((part) => ({
    rule,
    origin,
    place: { from: part.ours, to: part.ours + part.oursCount },
    added: filledLines(side, part.theirs, part.theirsCount).filter((i) => take(side.ids[i]!, 1)),
    removed: filledLines(other, part.ours, part.oursCount).filter((i) => take(other.ids[i]!, -1)),
  } as const)).filter(({ added, removed }) => added.length + removed.length > 0);
  if (edits.length > 0 || rule !== 4 || sides.length > 0 || others.length === 0) return edits;
  // The side deleted the lines that the other changed.
  const place = { from: hunk.ours, to: hunk.ours + hunk.oursCount };
  return [{ rule, origin, place, added: [], removed: others }];
}

/** Splits a conflict where both sides agree, as the merge does before it writes markers. */
function markedConflicts({ diff }: Comparison, { side, other }: MergedTexts, hunk: Hunk): Hunk[] {
  return joinConflicts(splitConflict(hunk, other.ids, side.ids, diff));
}

/** What was written by hand in the result. */
interface Resolution {
  /** Whether a range of the result has a line that neither side has. */
  hasNewLines(range: Range): boolean;
  newLines(range: Range): string[];
  /** Whether the result has a line of the side, or all of its words in new lines: `b` may become `a, b`. */
  hasLine(line: number): boolean;
}

function resolutionOf({ distinct }: Comparison, { side, other, result }: MergedTexts): Resolution {
  const [inSides, inResult] = [new Uint8Array(distinct), new Uint8Array(distinct)];
  for (const { ids } of [side, other]) for (const id of ids) inSides[id] = 1;
  const newBefore = new Int32Array(result.ids.length + 1);
  const words = new Set<string>();
  result.ids.forEach((id, line) => {
    inResult[id] = 1;
    const isNew = !inSides[id] && !result.isBlank(line);
    newBefore[line + 1] = newBefore[line]! + Number(isNew);
    if (isNew) { for (const word of wordsOf(result.source(line))) words.add(word); }
  });
  return {
    hasNewLines: ({ from, to }) => newBefore[to]! > newBefore[from]!,
    newLines: ({ from, to }) =>
      filledLines(result, from, to - from).filter((line) => !inSides[result.ids[line]!]).map(
        result.source,
      ),
    hasLine: (line) =>
      inResult[side.ids[line]!] === 1 ||
      wordsOf(side.source(line)).every((word) => words.has(word)),
  };
}

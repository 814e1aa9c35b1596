/** Shapes conflicts for the person or agent who resolves them. Nothing here turns a conflict into a clean merge. */
import type { Change } from "./diff.ts";
import { type Hunk, sidesOf } from "./diff3.ts";

/** Markers take three lines, so splitting a conflict around this many shared lines or fewer saves nothing. */
const MARKER_LINES = 3;

/**
 * Splits a conflict into the parts in which the sides differ. Each part keeps the base range of the whole.
 * @param diff gives the changes from our lines to theirs
 */
export function splitConflict(
  hunk: Hunk,
  oursIds: Int32Array,
  theirsIds: Int32Array,
  diff: (ours: Int32Array, theirs: Int32Array) => readonly Change[],
): Hunk[] {
  if (hunk.take !== "conflict") return [hunk];
  return diff(...sidesOf(hunk, oursIds, theirsIds)).map(({ at, removed, newAt, added }) => ({
    ...hunk,
    ours: hunk.ours + at,
    oursCount: removed,
    theirs: hunk.theirs + newAt,
    theirsCount: added,
  }));
}

/**
 * Whether the sides add two different blocks at one place. If one block has all the lines of the other in their
 * order, it is rather a later version of that block.
 */
export function addsTwoBlocks(hunk: Hunk, oursIds: Int32Array, theirsIds: Int32Array): boolean {
  if (hunk.take !== "conflict" || hunk.baseCount > 0) return false;
  const [ours, theirs] = sidesOf(hunk, oursIds, theirsIds);
  return !isSubsequence(ours, theirs) && !isSubsequence(theirs, ours);
}

function isSubsequence(part: Int32Array, whole: Int32Array): boolean {
  let found = 0;
  for (const line of whole) if (line === part[found]) found++;
  return found === part.length;
}

/**
 * Shows each run of conflicts that lie close together as one conflict, with the lines between them on both sides.
 * @param apart the conflicts that join no other
 */
export function joinConflicts(hunks: readonly Hunk[], apart?: ReadonlySet<Hunk>): Hunk[] {
  const mayJoin = (hunk: Hunk | undefined): hunk is Hunk =>
    hunk?.take === "conflict" && !apart?.has(hunk);
  const belongTogether = (above: Hunk | undefined, below: Hunk | undefined): boolean =>
    mayJoin(above) && mayJoin(below) && below.ours - (above.ours + above.oursCount) <= MARKER_LINES;
  const firsts = hunks.filter((hunk, i) => !belongTogether(hunks[i - 1], hunk));
  const lasts = hunks.filter((hunk, i) => !belongTogether(hunk, hunks[i + 1]));
  return firsts.map((first, run) => {
    const last = lasts[run]!;
    const span = (text: "base" | "ours" | "theirs"): number =>
      last[text] + last[`${text}Count`] - first[text];
    return {
      ...first,
      baseCount: span("base"),
      oursCount: span("ours"),
      theirsCount: span("theirs"),
    };
  });
}

/** Leaves out of a conflict the lines with which both sides begin and end. The base range stays whole. */
export function withoutSharedEnds(hunk: Hunk, oursIds: Int32Array, theirsIds: Int32Array): Hunk {
  if (hunk.take !== "conflict") return hunk;
  const [ours, theirs] = sidesOf(hunk, oursIds, theirsIds);
  const shorter = Math.min(ours.length, theirs.length);
  let head = 0;
  while (head < shorter && ours[head] === theirs[head]) head++;
  let tail = 0;
  while (head + tail < shorter && ours.at(-1 - tail) === theirs.at(-1 - tail)) tail++;
  return {
    ...hunk,
    ours: hunk.ours + head,
    oursCount: ours.length - head - tail,
    theirs: hunk.theirs + head,
    theirsCount: theirs.length - head - tail,
  };
}

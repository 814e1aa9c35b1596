/**
 * Lines that one side edited in signs alone, in a conflict, that the other left alone, and that are as they were: no word
 * of such an edit could stand anywhere, whatever was put in or taken out beside it.
 *
 * ```text
 *  base            the side           the merge
 *  if (u.admin)    if (!u.admin)      if (u.admin)      ─▶ undone
 *  me: User        me: User!          me: User          ─▶ undone
 *  f(a, b)         f(a, b,)           f(a, b)           ─▶ brackets and commas: layout
 * ```
 */
import type { Change } from "../text/diff.ts";
import type { Hunk } from "../text/hunks.ts";
import { type Layout, type LostHunk, lostLine, placeOf, slice } from "./layout.ts";
import { pairsIn } from "./pairs.ts";
import { isBackAgain, isEnough } from "./tally.ts";
import { tokensOf } from "./tokens.ts";
import { wordList } from "./words.ts";

/** The edits of signs in some changes of the side that are undone. */
export function undoneSigns(layout: Layout, hunk: Hunk, changes: readonly Change[]): LostHunk[] {
  if (changes.length === 0) return [];
  const { base, side, keys } = layout;
  const place = placeOf(layout, hunk);
  const there = new Set(keys.result.subarray(place.from, place.to));
  const lost: LostHunk[] = [];
  for (const [old, own] of pairsIn(base, side, changes, hunk)) {
    if (!there.has(keys.base[old]!) || !isBackAgain(layout, keys.base[old]!)) continue;
    if (isEnough(layout, keys.side[own]!) || !isOfSigns(layout, old, own)) continue;
    lost.push(lostLine(side, own, place));
  }
  return lost;
}

/** Whether an edit changed no word, and more than brackets and commas. */
function isOfSigns({ base, side }: Layout, old: number, own: number): boolean {
  const texts = [slice(base, old, 1), slice(side, own, 1)];
  const [before, after] = texts.map((text) => wordList(text).join(" "));
  const [signs, others] = texts.map((text) => tokensOf(text).join(" "));
  return before === after && signs !== others;
}

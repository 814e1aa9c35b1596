/**
 * Edits without a word of their own, of a line that the other side edited too, where the merge took the other side's line.
 *
 * ```text
 *  base               the side             the other side, and the merge
 *  if user.admin:     if user.admin():     if user.admin and on:     ─▶ lost
 *  rm -r $DIR/a       rm -r "$DIR"/a       rm -r $DIR/b              ─▶ lost
 *  ····flush(out)     flush(out)           ····flush(out, now)       ─▶ lost: back in the loop
 *  f('a', b)          f("a", b,);          f('a', c)                 ─▶ a formatter's: nothing lost
 * ```
 */
import type { Hunk } from "../text/hunks.ts";
import type { Lines } from "../text/lines.ts";
import { isMisplaced } from "./by-words.ts";
import { type Layout, lineOf, type LostHunk, lostLine, placeOf, slice } from "./layout.ts";
import { pairsIn } from "./pairs.ts";
import { standingAt } from "./standing.ts";
import { isEnough } from "./tally.ts";

/** Longer lines are generated, and their gaps would be compared each with each. */
const LONGEST = 1000;

/** The side's edits of that kind in a conflict that the other side's version of a line overwrote. */
export function overwrittenEdits(layout: Layout, hunk: Hunk): LostHunk[] {
  const { texts, base, other, side, result, keys } = layout;
  const others = pairsIn(base, other, layout.otherChanges, hunk);
  if (others.size === 0) return [];
  const place = placeOf(layout, hunk);
  const find = standingAt(layout, place);
  const lost: LostHunk[] = [];
  const changes = texts.prepared.diff("exact", texts.base, texts.side);
  for (const [old, own] of pairsIn(base, side, changes, hunk)) {
    const theirs = others.get(old);
    const stands = theirs === undefined ? undefined : find("other", theirs);
    if (stands === undefined || isEnough(layout, keys.side[own]!)) continue;
    const [was, mine, now] = [lineOf(base, old), lineOf(side, own), lineOf(result, stands)];
    if (Math.max(was.length, mine.length, now.length) > LONGEST) continue;
    const isLayout = keys.base[old] === keys.side[own];
    const isLost = isLayout
      ? lacksBlanks(was, mine, now) ||
        lacksIndent(stepOf(base, old), stepOf(side, own), stepOf(result, stands)) &&
          indentOf(now) === indentOf(was) && indentOf(mine) !== indentOf(was)
      : lacksSigns(was, mine, now) ||
        isMisplaced(slice(base, old, 1), slice(side, own, 1), slice(result, stands, 1));
    if (isLost) lost.push({ ...lostLine(side, own, place), isLayout });
  }
  return lost;
}

const indentOf = (line: string): string => /^[ \t]*/.exec(line)![0];

/** Whether a line is deeper (1) than the one before it, level (0) or less deep (-1); null among mixed tabs and spaces. */
function stepOf(text: Lines, line: number): number | null {
  let before = line - 1;
  while (before >= 0 && lineOf(text, before).trim() === "") before--;
  const above = before < 0 ? "" : indentOf(lineOf(text, before));
  const own = indentOf(lineOf(text, line));
  return own.startsWith(above) || above.startsWith(own)
    ? Math.sign(own.length - above.length)
    : null;
}

/** The side moved the line into or out of a block, which another width of indentation doesn't, and it is back. */
const lacksIndent = (was: number | null, mine: number | null, now: number | null): boolean =>
  was !== null && mine !== null && mine !== was && now !== mine;

/** Blanks that mean something, as the side changed them: in a string, or those that part one path from the next. */
function lacksBlanks(was: string, mine: string, now: string): boolean {
  const [own, got] = [mine, now].map((line) => new Set(line.match(LITERAL)));
  return (was.match(LITERAL) ?? []).some((text) => !own!.has(text) && got!.has(text));
}

const LITERAL = /"[^"]*"|(?<!\w)'[^']*'|(?<=\s)\/\w[\w./-]*/g;

/** Whether `mine` is `was` with other signs between the same words, and `now` lacks one of those edits. */
function lacksSigns(was: string, mine: string, now: string): boolean {
  const [old, own, got] = [parse(was), parse(mine), parse(now)];
  // A line that opens more or less than before was broken or joined.
  if (old.words.join(" ") !== own.words.join(" ") || opened(was) !== opened(mine)) return false;
  for (const [i, before] of old.gaps.entries()) {
    const after = own.gaps[i]!;
    if (before === after) continue;
    const [left, right] = [old.words[i - 1], old.words[i]];
    const between = got.gaps.filter((_, j) => got.words[j - 1] === left && got.words[j] === right);
    const beside = between.length > 0
      ? between
      : got.gaps.filter((_, j) =>
        left !== undefined && got.words[j - 1] === left ||
        right !== undefined && got.words[j] === right
      );
    // Where the other side did away with both words, the edit has no place left.
    if (beside.length > 0 && !beside.some((gap) => hasEdit(gap, before, after))) return true;
  }
  return false;
}

/** Whether `gap` has the signs that `after` put into `before`, and not those that it took out. */
function hasEdit(gap: string, before: string, after: string): boolean {
  return gap !== before && [...before + after].every((sign) => {
    const [old, own, got] = [times(before, sign), times(after, sign), times(gap, sign)];
    return own > old ? got >= own - old : own === old || got < old;
  });
}

const times = (text: string, sign: string): number => text.split(sign).length - 1;

const opened = (line: string): number => line.split(/[([{]/).length - line.split(/[)\]}]/).length;

/** What formatters differ in, brought to one form. */
const STYLE: readonly [RegExp, string][] = [
  [/\\?['"]/g, '"'],
  [/^\s*[*+] /, "- "],
  [/[,;\\]\s*$/, ""],
  // A last comma, but not the one that makes a tuple of one.
  [/,\s*(?=[\]}])/g, ""],
  [/(\w\([^()]*|,[^(),]*),\s*\)/g, "$1)"],
  [/\((\w+)\)(?=\s*=>)/g, " $1"],
  [/"(\w+)"(?=\s*:\s*\S)/g, "$1"],
  [/(\b(?:new|class) [\w.\\]+)\(\)/g, "$1"],
  [/^(\s*(?:return|assert|if|elif|while))\s*\(([^()]*[^(),])\)(?=\s*[:{]?\s*$)/, "$1 $2"],
];

/** A line's words, and the signs before each and after the last. */
function parse(line: string): { words: string[]; gaps: string[] } {
  const plain = STYLE.reduce((text, [pattern, form]) => text.replace(pattern, form), line);
  const parts = plain.split(/([\w\x80-\xff]+)/);
  return {
    words: parts.filter((_, i) => i % 2 === 1),
    gaps: parts.filter((_, i) => i % 2 === 0).map((gap) => gap.replace(/\s/g, "")),
  };
}

/**
 * Conflicts settled by taking one side as it stands: `checkout --ours`, `-X theirs`, "accept current change".
 * The same goes for lines that only one side edited, and that are back as the other has them (`-s ours`).
 * Other rules refuse where they recognise a loss. This one refuses unless it can show that there is none.
 *
 * ```text
 *  a conflict of which the result has one side's lines, formatted or not
 *    they contain the other side's edit ─────────────────────────────────▶ nothing lost
 *    the other side's new lines stand elsewhere, as they are or reworded ─▶ left to the other rules
 *    the other side only ran a formatter over the file ───────────────────▶ the same
 *    else ────────────────────────────────────────────────────────────────▶ lost
 * ```
 */
import { Buffer } from "node:buffer";
import type { Steps } from "../steps.ts";
import { type Change, diffLines } from "../text/diff.ts";
import { alignChanges, type Hunk } from "../text/hunks.ts";
import { classifyLines, type Lines, splitLines } from "../text/lines.ts";
import { BASE, carriedLines, RESULT } from "./carried.ts";
import { containsEdit, unformatted, unformattedLines, withoutRemarks } from "./contains.ts";
import { isLaidOutAnew, type Place, SHOWN_LINES, slice } from "./layout.ts";
import type { Loss, Lost, PathContext } from "./loss.ts";
import { FORMATTED_LINES, skeleton } from "./reformatted.ts";
import { renumbered, unspelled } from "./spelling.ts";
import { isLiteral, latin1, wordCounts } from "./words.ts";
import { bareText } from "./written.ts";

/** @param texts base, ours, theirs and the result */
export function* findOneSided(
  context: PathContext,
  texts: readonly Uint8Array[],
  lost: Lost,
): Steps<Loss | null> {
  const lines = texts.map(splitLines);
  const { ids, tables } = classifyLines(lines);
  const diff = (from: number, to: number) => diffLines(ids[from]!, ids[to]!, tables, "bounded");
  const classify = (of: typeof bare) => classifyLines(texts.map((text) => splitLines(of(text))));
  const loose = classify(bare);
  let isCarried: ReturnType<typeof carriedLines> | undefined;
  yield;
  const changes = { 1: diff(BASE, 1), 2: diff(BASE, 2) };

  for (const [side, taken] of [[2, 1], [1, 2]] as const) {
    if (isFormatterRun(texts[BASE]!, texts[side]!, changes[side])) continue;
    yield;
    const hunks = alignChanges(
      changes[taken],
      changes[side],
      ids[taken]!,
      ids[side]!,
      ids[BASE]!.length,
    );
    const [inBase, inTaken] = [new Set(ids[BASE]), new Set(ids[taken])];
    const places: Place[] = [];
    const shown: Uint8Array[] = [];
    const edits = diffLines(loose.ids[taken]!, loose.ids[RESULT]!, loose.tables, "bounded");
    const isFormatting = ({ at, removed, newAt, added }: Change): boolean =>
      unformatted(bare(slice(lines[taken]!, at, removed))) ===
        unformatted(bare(slice(lines[RESULT]!, newAt, added)));
    const topic = topicOf(lines[BASE]!, lines[side]!, changes[side]);
    /** Lines put in that have no name in common with the side's changes are no part of a resolution. */
    const isApart = ({ removed, newAt, added }: Change): boolean =>
      removed === 0 &&
      [...wordCounts(slice(lines[RESULT]!, newAt, added)).keys()].every((word) => !topic.has(word));
    const verbatim = new Set(
      [...untouched(hunks, diff(taken, RESULT), () => false)].map(({ hunk }) => hunk),
    );
    for (
      const { hunk, place } of untouched(
        hunks,
        edits,
        (edit) => isFormatting(edit) || isApart(edit),
      )
    ) {
      yield;
      const old = slice(lines[BASE]!, hunk.base, hunk.baseCount);
      const own = slice(lines[side]!, hunk.theirs, hunk.theirsCount);
      const now = slice(lines[taken]!, hunk.ours, hunk.oursCount);
      if (hunk.take !== "conflict" && unformatted(unspelled(old)) === unformatted(unspelled(own))) {
        continue;
      }
      const isRenamed = hunk.take === "conflict" && keepsRenamed(old, own, now, texts[taken]!);
      if (!isRenamed && containsEdit(old, own, now)) continue;
      // What looks like formatting may be the side's very edit.
      const end = Math.min(place.to, lines[RESULT]!.count);
      const start = Math.max(0, Math.min(place.from, end));
      const isMended = !isRenamed && !verbatim.has(hunk) &&
        (unformatted(old) === unformatted(own)
          ? followsSigns(old, own, now, slice(lines[RESULT]!, start, end - start))
          : containsEdit(bare(old), bare(own), bare(now)));
      if (isMended) continue;
      const added = addedLines(lines[BASE]!, lines[side]!, hunk);
      const known = wordCounts(old);
      isCarried ??= carriedLines(lines, classify(unstyled).ids, () => context.elsewhere());
      // An edit that both made can look like one side's, where the diff pairs equal lines otherwise.
      const isShared = (key: number) =>
        hunk.take !== "conflict" && inTaken.has(key) && !inBase.has(key);
      // What both put in stands there once, and the side's own lines go with it or they don't.
      const there = new Set(ids[taken]!.subarray(hunk.ours, hunk.ours + hunk.oursCount));
      const alone = added.filter((line) => !there.has(ids[side]![line]!));
      const missing = (hunk.baseCount === 0 && alone.length > 0 ? alone : added).filter((line) =>
        !isShared(ids[side]![line]!) && !isCarried!(side, line, known)
      );
      if ((added.length > 0 || hunk.take !== "conflict") && missing.length === 0) continue;
      places.push(place);
      shown.push(...missing.slice(0, SHOWN_LINES).map((line) => slice(lines[side]!, line, 1)));
    }
    if (places.length === 0) continue;
    const what = "lacks that side's change where the other side was taken as it stands";
    const regions = places.map(({ from, to }) => `${from + 1}-${Math.max(to, from + 1)}`);
    return lost("text", side, what, { places, regions, text: shown });
  }
  return null;
}

/**
 * Whether a line of one word that the side deleted stands there under another name: a call, a decorator, or an entry that
 * the taken file has in another line too. Without a word in common with the old one, it would pass for a new line.
 */
function keepsRenamed(
  ...texts: [old: Uint8Array, own: Uint8Array, now: Uint8Array, taken: Uint8Array]
): boolean {
  const linesOf = (text: Uint8Array) =>
    new Set(latin1(text).split("\n").map((line) => line.trim()));
  const [old, own, now] = [linesOf(texts[0]), linesOf(texts[1]), linesOf(texts[2])];
  if (own.difference(old).values().some(Boolean)) return false;
  const parts = (line: string) => /^(\W*)([A-Za-z_]\w*)(\W*)$/.exec(line)?.slice(1) ?? [];
  const shapes = new Set(
    [...old.difference(own).difference(now)].map(parts).filter((all) => all.length > 0)
      .map(([before, , after]) => `${before}w${after}`),
  );
  let words: ReturnType<typeof wordCounts> | undefined;
  return [...now.difference(old)].map(parts).some(([before, name, after]) =>
    name !== undefined && shapes.has(`${before}w${after}`) &&
    (/[(@]/.test(before! + after!) || (words ??= wordCounts(texts[3])).get(name)! > 1)
  );
}

/** The names in the lines that a side took out or put in. */
function topicOf(base: Lines, side: Lines, changes: readonly Change[]): Set<string> {
  return new Set(
    changes.flatMap((
      { at, removed, newAt, added },
    ) => [slice(base, at, removed), slice(side, newAt, added)])
      .flatMap((text) => [...wordCounts(text).keys()]).filter((word) => !isLiteral(word)),
  );
}

/** Whether parentheses or commas that a side added or removed within its lines came or went in the result too. */
function followsSigns(
  ...texts: [old: Uint8Array, own: Uint8Array, taken: Uint8Array, result: Uint8Array]
): boolean {
  const trends = (sign: RegExp): [side: number, merge: number] => {
    const [old, own, taken, result] = texts.map((text) =>
      Buffer.from(text).toString("latin1").match(sign)?.length ?? 0
    );
    return [Math.sign(own! - old!), Math.sign(result! - taken!)];
  };
  // Wrapping a line brings signs of its own.
  if (trends(/\n/g)[0] !== 0) return true;
  return [/\(/g, /,(?!\r?\n)/g].map(trends).every(([side, merge]) => side === 0 || side === merge);
}

/** As many lines, without what a formatter changes. */
const unstyled = (text: Uint8Array): Buffer =>
  Buffer.from(
    unformattedLines(text) + (text.length > 0 && text.at(-1) !== 10 ? "\n" : ""),
    "latin1",
  );

/** Without comments too. */
const bare = (text: Uint8Array): Uint8Array =>
  Buffer.from(
    unstyled(renumbered(withoutRemarks(text))).toString("latin1").replace(/^(?:#|\/\/).*/gm, ""),
    "latin1",
  );

/** The lines that a side has in a hunk and the base hasn't, blanks aside. */
function addedLines(base: Lines, side: Lines, hunk: Hunk): number[] {
  const before = new Set([""]);
  for (let i = 0; i < hunk.baseCount; i++) before.add(bareText(slice(base, hunk.base + i, 1)));
  return Array.from({ length: hunk.theirsCount }, (_, i) => hunk.theirs + i)
    .filter((line) => !before.has(bareText(slice(side, line, 1))));
}

/** Whether a side did nothing to a file but format it, in more lines than an edit of signs has. */
export function isFormatterRun(
  base: Uint8Array,
  side: Uint8Array,
  changes: readonly Change[],
): boolean {
  const changed = changes.reduce((sum, { removed }) => sum + removed, 0);
  return (changed >= FORMATTED_LINES || changed > 1 && isLaidOutAnew(base, side)) &&
    [unformatted, skeleton].some((bare) => bare(unspelled(base)) === bare(unspelled(side)));
}

/** The conflicts, and edits of `theirs` alone, whose `ours` lines no edit that matters touches, and where the edits leave them. */
function* untouched(
  hunks: readonly Hunk[],
  edits: readonly Change[],
  isMinor: (edit: Change) => boolean,
): Generator<{ hunk: Hunk; place: Place }> {
  const minor = edits.map(isMinor);
  let next = 0;
  let shift = 0;
  for (const hunk of hunks) {
    const isEdit = hunk.take === "theirs" && hunk.baseCount > 0 && hunk.theirsCount > 0;
    if (hunk.take !== "conflict" && !isEdit) continue;
    const end = hunk.ours + hunk.oursCount;
    // Lines put in beside a conflict may be part of its resolution; a neighbour that is merely edited isn't.
    const reach = ({ removed, added }: Change): number =>
      hunk.oursCount > 0 && added <= removed ? 0 : 1;
    for (
      let edit;
      (edit = edits[next]) && edit.at + edit.removed + reach(edit) <= hunk.ours;
      next++
    ) {
      shift += edit.added - edit.removed;
    }
    const touches = (edit: Change | undefined): edit is Change =>
      edit !== undefined && edit.at - reach(edit) < end;
    let [last, to] = [next, end + shift];
    for (let edit; touches(edit = edits[last]) && minor[last]; last++) {
      to = Math.max(0, to + edit.added - edit.removed);
    }
    if (!touches(edits[last])) yield { hunk, place: { from: Math.min(hunk.ours + shift, to), to } };
  }
}

/**
 * Conflicts settled by taking one side as it stands: `checkout --ours`, `-X theirs`, "accept current change".
 * Other rules refuse where they recognise a loss. This one refuses unless it can show that there is none.
 *
 * ```text
 *  a conflict of which the result has exactly one side's lines
 *    they contain the other side's edit, token by token ─────────────────▶ nothing lost
 *    the other side's new lines stand elsewhere, as they are or reworded ─▶ left to the other rules
 *    the other side only ran a formatter over the file ───────────────────▶ the same
 *    else ────────────────────────────────────────────────────────────────▶ lost
 * ```
 */
import { Buffer } from "node:buffer";
import { asBuffer } from "../../git/oid.ts";
import type { Steps } from "../steps.ts";
import { type Change, diffLines } from "../text/diff.ts";
import { alignChanges, type Hunk } from "../text/hunks.ts";
import { classifyLines, splitLines } from "../text/lines.ts";
import { isMergedByWords } from "./by-words.ts";
import { containsEdit } from "./contains.ts";
import { lineOf, type Place, SHOWN_LINES, slice } from "./layout.ts";
import type { Loss, Lost, PathContext } from "./loss.ts";
import { withoutBlanks } from "./prepared.ts";
import { unspelled } from "./spelling.ts";
import { countOf, countWords, type KnownCounts, shared, wordCounts, wordList } from "./words.ts";

const BASE = 0;
const RESULT = 3;
/** Other signs in fewer lines than this are somebody's fix. */
const FORMATTED_LINES = 3;

/** @param texts base, ours, theirs and the result */
export function* findOneSided(
  context: PathContext,
  texts: readonly Uint8Array[],
  lost: Lost,
): Steps<Loss | null> {
  const lines = texts.map(splitLines);
  const { ids, tables } = classifyLines(lines);
  const diff = (from: number, to: number) => diffLines(ids[from]!, ids[to]!, tables, "bounded");
  const keys = classifyLines(texts.map((text) => splitLines(withoutBlanks(text)))).ids;
  const counts = keys.map((all) => {
    const times = new Map<number, number>();
    for (const key of all) times.set(key, (times.get(key) ?? 0) + 1);
    return (key: number): number => times.get(key) ?? 0;
  });
  const byHand = countWords(
    [...keys[RESULT]!].flatMap((key, i) =>
      [BASE, 1, 2].some((text) => counts[text]!(key) > 0)
        ? []
        : wordList(slice(lines[RESULT]!, i, 1))
    ),
  );
  const written = {
    get: (word: string) => countOf(byHand, word) + countOf(context.elsewhere(), word),
  };
  yield;
  const changes = { 1: diff(BASE, 1), 2: diff(BASE, 2) };

  for (const [side, taken] of [[2, 1], [1, 2]] as const) {
    if (isFormatterRun(texts[BASE]!, texts[side]!, changes[side])) continue;
    const isCarried = (line: number, known: KnownCounts): boolean => {
      const key = keys[side]![line]!;
      const deleted = Math.max(0, counts[BASE]!(key) - counts[taken]!(key));
      if (counts[RESULT]!(key) >= counts[side]!(key) - deleted) return true;
      const words = wordList(slice(lines[side]!, line, 1));
      const fresh = words.filter((word) => !known.has(word));
      const { found, total } = shared(countWords(fresh.length > 0 ? fresh : words), written);
      return total > 0 && found * 2 >= total;
    };
    yield;
    const hunks = alignChanges(
      changes[taken],
      changes[side],
      ids[taken]!,
      ids[side]!,
      ids[BASE]!.length,
    );
    const places: Place[] = [];
    const shown: Uint8Array[] = [];
    for (const { hunk, place } of untouched(hunks, diff(taken, RESULT))) {
      yield;
      const old = slice(lines[BASE]!, hunk.base, hunk.baseCount);
      const own = slice(lines[side]!, hunk.theirs, hunk.theirsCount);
      const now = slice(lines[taken]!, hunk.ours, hunk.oursCount);
      if (hasEdit(old, own, now)) continue;
      const before = new Set(keys[BASE]!.subarray(hunk.base, hunk.base + hunk.baseCount));
      const added = Array.from({ length: hunk.theirsCount }, (_, i) => hunk.theirs + i)
        .filter((line) => !before.has(keys[side]![line]!) && /\S/.test(lineOf(lines[side]!, line)));
      const known = wordCounts(old);
      const missing = added.filter((line) => !isCarried(line, known));
      if (added.length > 0 && missing.length === 0) continue;
      places.push(place);
      shown.push(...missing.slice(0, SHOWN_LINES).map((line) => slice(lines[side]!, line, 1)));
    }
    if (places.length === 0) continue;
    const what =
      "lacks that side's change in a conflict, of which the other side was taken as it stands";
    const regions = places.map(({ from, to }) => `${from + 1}-${Math.max(to, from + 1)}`);
    return lost("text", side, what, { places, regions, text: shown });
  }
  return null;
}

/** Whether `now` has what `own` made of `old`. */
function hasEdit(old: Uint8Array, own: Uint8Array, now: Uint8Array): boolean {
  if (containsEdit(old, own, now) || isMergedByWords([old, now, own, now])) return true;
  // The same edit, formatted by one of the two.
  if (unformatted(own) === unformatted(now) && unformatted(own) !== unformatted(old)) return true;
  // Deleted lines may share signs with what stands there instead.
  const [was, mine, got] = [wordsOnly(old), wordsOnly(own), wordsOnly(now)];
  return mine.length < was.length && containsEdit(old, own, new Uint8Array()) &&
    splitLines(own).count < splitLines(old).count && containsEdit(was, mine, got);
}

const wordsOnly = (text: Uint8Array): Uint8Array => Buffer.from(wordList(text).join(" "), "latin1");

/** Without what formatters change: blanks, quotes, parentheses, commas, semicolons and bullets. */
const unformatted = (text: Uint8Array): string =>
  asBuffer(text).toString("latin1").replace(/^[ \t]*[*+-] |[ \t\r\n'",;()\\]/gm, "");

function isFormatterRun(base: Uint8Array, side: Uint8Array, changes: readonly Change[]): boolean {
  return changes.reduce((sum, { removed }) => sum + removed, 0) >= FORMATTED_LINES &&
    unformatted(unspelled(base)) === unformatted(unspelled(side));
}

/** The conflicts whose `ours` lines no edit touches, and where the edits leave them. */
function* untouched(
  hunks: readonly Hunk[],
  edits: readonly Change[],
): Generator<{ hunk: Hunk; place: Place }> {
  let next = 0;
  let shift = 0;
  for (const hunk of hunks) {
    if (hunk.take !== "conflict") continue;
    for (let edit; (edit = edits[next]) && edit.at + edit.removed < hunk.ours; next++) {
      shift += edit.added - edit.removed;
    }
    const end = hunk.ours + hunk.oursCount;
    if ((edits[next]?.at ?? Infinity) > end) {
      yield { hunk, place: { from: hunk.ours + shift, to: end + shift } };
    }
  }
}

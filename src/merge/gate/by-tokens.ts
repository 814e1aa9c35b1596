/**
 * A formatter moves so many line breaks that rules which pair lines go astray. Tokens (syntax/lexer.ts) don't move,
 * whoever ran it and when, so the merge is made again on them.
 *
 * ```text
 *  the result has the tokens of both sides' edits, each in its place, and no other ─▶ whole
 *  where a side edited, it has the other side's tokens, and the edit nowhere else ──▶ lost
 *  else ────────────────────────────────────────────────────────────────────────────▶ left to the rules for lines
 * ```
 */
import { Buffer } from "node:buffer";
import type { Steps } from "../steps.ts";
import { type Change, diffLines } from "../text/diff.ts";
import { alignChanges, type Hunk } from "../text/hunks.ts";
import { classifyLines, splitLines } from "../text/lines.ts";
import { around, firstFrom } from "./around.ts";
import { isBetween } from "./contains.ts";
import { SHOWN_LINES, slice } from "./layout.ts";
import type { Loss, Lost, PathContext } from "./loss.ts";
import { FORMATTED_LINES, keepsLayout, MAX_BYTES } from "./reformatted.ts";
import { unspelled } from "./spelling.ts";
import { languageOf, UNKNOWN } from "./syntax/languages.ts";
import { tokenize } from "./syntax/lexer.ts";
import type { Token } from "./syntax/token.ts";
import { countOf, type Counts, countWords, isJoining } from "./words.ts";

type Words = readonly string[];

/** The four texts as one side sees them. In `hunks`, its edits are `theirs`. */
interface View {
  readonly base: Words;
  readonly own: Words;
  readonly other: Words;
  readonly result: Words;
  readonly hunks: readonly Hunk[];
  /** From `other` to `result`. */
  readonly edits: readonly Change[];
}

/** @param texts base, ours, theirs and the result */
export function* compareTokens(
  context: PathContext,
  path: string,
  texts: readonly Uint8Array[],
  lost: Lost,
): Steps<Loss | "whole" | null> {
  if (texts.some(({ length }) => length > MAX_BYTES)) return null;
  const tokens: Token[][] = [];
  for (const text of texts) {
    tokens.push(tokenize(path, text));
    yield;
  }
  const words = tokens.map((all) => all.map(({ text }) => text));
  const { ids, tables } = classifyLines(
    words.map((all) => splitLines(Buffer.from([...all, ""].join("\n"), "latin1"))),
  );
  const diff = (from: number, to: number) => diffLines(ids[from]!, ids[to]!, tables, "myers");
  const changes = { 1: diff(0, 1), 2: diff(0, 2) };
  for (const [side, other] of [[2, 1], [1, 2]] as const) {
    yield;
    const view: View = {
      base: words[0]!,
      own: words[side]!,
      other: words[other]!,
      result: words[3]!,
      hunks: alignChanges(changes[other], changes[side], ids[other]!, ids[side]!, ids[0]!.length)
        .filter(({ take }) => take !== "ours"),
      edits: diff(other, 3),
    };
    yield;
    if (side === 2 && isWhole(view)) {
      return languageOf(path) !== UNKNOWN && keepsLayout(path, texts) ? "whole" : null;
    }
    const missing = missingEdits(context, view);
    if (missing.length === 0 || isBetween(view.base, view.own, view.result)) continue;
    const lineAt = (text: number, i: number): number =>
      (tokens[text]![i] ?? tokens[text]!.at(-1))?.line ?? 0;
    const places = missing.map(({ ours, oursCount }) => {
      const last = view.edits[firstFrom(view.edits, ours) - 1];
      const first = ours + (last ? last.newAt + last.added - last.at - last.removed : 0);
      const from = lineAt(3, oursCount > 0 ? first : Math.max(0, first - 1));
      return { from, to: lineAt(3, first + Math.max(0, oursCount - 1)) + 1 };
    });
    const lines = splitLines(texts[side]!);
    const shown = new Set(
      missing.filter((one) => one.theirsCount > 0).map((one) => lineAt(side, one.theirs)),
    );
    return lost("text", side, "lacks an edit of that side's, formatting aside", {
      places,
      regions: [...new Set(places.map(({ from, to }) => `${from + 1}-${to}`))],
      text: [...shown].slice(0, SHOWN_LINES).map((line) => slice(lines, line, 1)),
    });
  }
  return null;
}

const same = (a: Words, b: Words): boolean =>
  a.length === b.length && a.every((word, i) => word === b[i]);

const partsOf = (
  { base, own, other }: View,
  hunk: Hunk,
): [old: Words, own: Words, other: Words] => [
  base.slice(hunk.base, hunk.base + hunk.baseCount),
  own.slice(hunk.theirs, hunk.theirs + hunk.theirsCount),
  other.slice(hunk.ours, hunk.ours + hunk.oursCount),
];

/** How many more of each token `to` has than `from`; no zeros. */
function gain(from: Words, to: Words): Counts {
  const counts = countWords(to);
  for (const word of from) counts.set(word, countOf(counts, word) - 1);
  return new Map([...counts].filter(([, n]) => n !== 0));
}

/** What the result lacks (or, negative, has too much) of the other side's tokens with `hunks` applied. */
function deficit(view: View, hunks: readonly Hunk[]): Counts {
  const parts = hunks.map((hunk) => partsOf(view, hunk)).filter(([, own, other]) =>
    !same(own, other)
  );
  return gain(
    view.result.concat(parts.flatMap(([old]) => old)),
    view.other.concat(parts.flatMap(([, own]) => own)),
  );
}

/** Counts say that nothing is missing, and edit distances that all is in its place: however the diffs paired equal tokens. */
function isWhole(view: View): boolean {
  const { base, own, other, result, hunks } = view;
  return deficit(view, hunks).size === 0 && isBetween(base, own, result) &&
    isBetween(base, other, result);
}

const isWord = (token: string): boolean => /^[\w\x80-\xff]/.test(token);

/** Without anything that a formatter unknown to the lexer may change. */
const roughly = (words: Words): string =>
  String(unspelled(Buffer.from(words.join("").replace(/[\0- ",;]/g, ""), "latin1")));

/**
 * Tells words that only the side has, where the merge wrote no word of its own that could stand for them. That holds
 * whatever signs a formatter added, in any language.
 */
function goneWords(
  context: PathContext,
  { base, own, other, result }: View,
): (token: string) => boolean {
  const isName = (token: string): boolean => /^[A-Za-z]{3}/.test(token) && !isJoining(token);
  const names = (words: Words) => new Set(words.filter(isName).map((word) => word.toLowerCase()));
  const [known, there] = [names(base).union(names(other)), names(result)];
  if (base.length === 0 || !there.isSubsetOf(known.union(names(own)))) return () => false;
  const gone = names(own).difference(known).difference(there);
  return (token) => gone.has(token.toLowerCase()) && countOf(context.elsewhere(), token) === 0;
}

/** Tokens within which another edit of the side's shows that a place was resolved by hand. */
const NEAR = 30;

/** The side's edits at whose place the result is as the other side has it, and that it didn't make elsewhere. */
function missingEdits(context: PathContext, view: View): Hunk[] {
  const isTouched = ({ ours, oursCount }: Hunk, reach = 0): boolean =>
    around(view.edits, ours - reach, ours + oursCount + reach).length > 0;
  const taken = view.hunks.filter((hunk) => isTouched(hunk));
  const unexplained = deficit(view, taken);
  const isPicked = view.edits.length <= taken.length && unexplained.size === 0;
  const [others, merges] = [gain(view.base, view.other), gain(view.other, view.result)];
  const owns = new Set(view.own);
  const isStyle = (hunk: Hunk): boolean => {
    const [old, own] = partsOf(view, hunk).map(roughly);
    return old === own || old === "*" && own === "-";
  };
  const isFormatter = view.hunks.filter(isStyle).length >= FORMATTED_LINES;

  const isGone = goneWords(context, view);

  return view.hunks.filter((hunk) => {
    if (hunk.take === "theirs" && !isStyle(hunk) && partsOf(view, hunk)[1].some(isGone)) {
      return true;
    }
    if (isTouched(hunk) || isFormatter && isStyle(hunk)) return false;
    const [old, own, other] = partsOf(view, hunk);
    if (isBetween(old, own, other)) return false;
    const change = [...gain(old, own)];
    const words = change.filter(([word]) => isWord(word) && !isJoining(word));
    // An import or an item that both sides added, each at a place of its own.
    if (
      old.length === 0 && words.length > 0 && words.every(([word]) => countOf(others, word) > 0)
    ) return false;
    // What the side deleted as unused, the other uses; or the other deleted those words too.
    const deleted = own.length === 0 ? words.map(([word]) => word) : [];
    if (deleted.some((word) => countOf(others, word) > 0 && !owns.has(word))) return false;
    if (deleted.length > 0 && new Set(deleted).isDisjointFrom(new Set(other))) return false;
    // Either side's number is an answer.
    const isNumber = [old, own].every((part) => /^v?(?=.*\d)[\da-f.]+$/.test(part.join("")));
    if (isNumber && isTouched(hunk, NEAR)) return false;
    // A renaming, of a use that the other side deleted.
    if (other.length === 0 && old.length === 1 && countOf(merges, own.join("")) > 0) return false;
    if (!isPicked) {
      const isMadeByHand = (words.length > 0 ? words : change).some(([word, n]) =>
        countOf(unexplained, word) * n < 0
      );
      if (isMadeByHand || hunk.take === "conflict" || isTouched(hunk, NEAR)) return false;
    }
    return !(hunk.take === "conflict" ? [...old, ...own] : own)
      .some((word) => isWord(word) && countOf(context.elsewhere(), word) > 0);
  });
}

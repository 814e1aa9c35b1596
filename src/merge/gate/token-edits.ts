/** What became of one side's edits, token by token: the rules of by-tokens.ts. */
import { Buffer } from "node:buffer";
import type { Change } from "../text/diff.ts";
import type { Hunk } from "../text/hunks.ts";
import { around } from "./around.ts";
import { isBetween } from "./contains.ts";
import type { PathContext } from "./loss.ts";
import { FORMATTED_LINES } from "./reformatted.ts";
import { unspelled } from "./spelling.ts";
import { countOf, type Counts, countWords, isJoining } from "./words.ts";

type Words = readonly string[];

/** The four texts as one side sees them. In `hunks`, its edits are `theirs`. */
export interface View {
  readonly base: Words;
  readonly own: Words;
  readonly other: Words;
  readonly result: Words;
  readonly hunks: readonly Hunk[];
  /** From `other` to `result`. */
  readonly edits: readonly Change[];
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
export function isWhole(view: View): boolean {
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
export function missingEdits(context: PathContext, view: View): Hunk[] {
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

/** Fewer words may be what adapting takes away: an argument, an import. */
const CUT_WORDS = 4;

/** Deletions that neither side made, of words that went nowhere else. */
export function cutsIn(context: PathContext, view: View): Change[] {
  const lacking = deficit(view, view.hunks);
  // What was written by hand may stand for them.
  if ([...lacking].some(([word, n]) => n < 0 && isWord(word))) return [];
  const fewer = [view.own, view.other].map((side) => gain(view.result, side));
  const sides = view.hunks.map(({ ours, oursCount }) => ({
    at: ours,
    removed: oursCount,
    newAt: 0,
    added: 0,
  }));
  return view.edits.filter(({ at, removed }) => {
    if (around(sides, at, at + removed).length > 0) return false;
    const gone = view.other.slice(at, at + removed).filter((word) =>
      isWord(word) && [lacking, ...fewer].every((counts) => countOf(counts, word) > 0)
    );
    return gone.length >= CUT_WORDS &&
      gone.filter((word) => countOf(context.elsewhere(), word) > 0).length * 2 < gone.length;
  });
}

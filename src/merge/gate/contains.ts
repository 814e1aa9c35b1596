/** Whether one version of a text contains another's edit, decided by edit distance and not by likeness. */
import { Buffer } from "node:buffer";
import { splitLines } from "../text/lines.ts";
import { areApart, isMergedByWords } from "./by-words.ts";
import { lacksArgument } from "./calls.ts";
import { latin1, wordList } from "./words.ts";

/** Past so many edits nothing is proved: the cost grows with their square. */
const MAX_EDITS = 4000;

const STRING = /"[^"\n]{0,200}"|(?<!\w)'[^'\n]{0,200}'/g;

const tokens = (text: Uint8Array): string[] => latin1(text).match(/[\w\x80-\xff]+|^\t|\S/gm) ?? [];

/**
 * Statements, arguments, conditions, remarks, and what separates them. Each is compared whole, but for its blanks:
 * `a, b` contains `a`, while `60 * 60` doesn't contain `60`, nor do `!admin` and `admin()` contain `admin`.
 * Blanks in a string count, and so does a leading tab, which is syntax to make.
 */
const items = (text: Uint8Array): string[] =>
  latin1(text).replace(/^\t+(?=\S)/gm, "\0\n")
    .replace(STRING, (string) => string.replaceAll(" ", "\x01"))
    .replace(/(?<=\w)[([]/g, "\x02$&")
    .split(/([\n,;()[\]{}]|[:.](?=\s)|&&|\|\|| import | and | or | # | \/\/ )/)
    .map((item) => item.replace(/[ \t\r\n]/g, "")).filter((item) => item !== "");

/** Without what formatters change within lines: blanks, quotes, parentheses, commas, semicolons and bullets. */
export const unformattedLines = (text: Uint8Array): string =>
  latin1(text).replace(/^[ \t]*[*+-] |[ \t\r'",;()\\]/gm, "");

/** Without line breaks too. */
export const unformatted = (text: Uint8Array): string =>
  unformattedLines(text).replaceAll("\n", "");

/** In one style of quotes (but around a `$`, which only one kind expands), and without commas and semicolons at the ends of lines. */
const styled = (text: Uint8Array): string =>
  items(Buffer.from(latin1(text).replace(/[,;]\r?$/gm, ""), "latin1")).join("")
    .replace(/'[^'"]*\$[^'"]*'|'/g, (quoted) => quoted === "'" ? '"' : quoted);

/** Whether a line that `own` added stands in `now` only at another depth, or in a block that `now` added. */
function isInOtherBlock(...texts: [old: Uint8Array, own: Uint8Array, now: Uint8Array]): boolean {
  const [old, own, now] = texts.map((text) =>
    latin1(text).split("\n").map((line) => line.trimEnd())
  );
  const [before, there] = [new Set(old!.map((line) => line.trim())), new Set(now)];
  const mine = new Set(own!.map((line) => line.trim()));
  const isOthers = (line: string): boolean => !before.has(line) && !mine.has(line);
  const inOwnBlocks = new Set(
    withOpeners(own!).filter(([, opener]) => opener !== null).map(([line]) => line),
  );
  const places = Map.groupBy(withOpeners(now!), ([line]) => line);
  const isEnclosed = (line: string): boolean =>
    !before.has(line) && !inOwnBlocks.has(line) &&
    places.get(line)?.every(([, opener]) => opener !== null && isOthers(opener)) === true;
  const isUnderAnother = ([line, opener]: [string, string | null]): boolean =>
    opener !== null && !before.has(line) && places.has(opener) &&
    places.get(line)?.every(([, one]) => one !== null && isOthers(one)) === true;
  return withOpeners(own!).some(isUnderAnother) || [...mine].some(isEnclosed) ||
    own!.length === now!.length &&
      own!.some((line, i) =>
        !before.has(line.trim()) && !there.has(line) && line.trim() === now![i]!.trim()
      );
}

/** Each line with a word, and the line that opens its block (less indented, or a `[section]`); both trimmed. */
function withOpeners(lines: readonly string[]): [line: string, opener: string | null][] {
  const open: { depth: number; text: string }[] = [];
  return lines.filter((line) => /\w/.test(line)).map((line) => {
    const depth = /^\[.*\]$/.test(line) ? -1 : line.search(/\S/);
    while (open.length > 0 && open.at(-1)!.depth >= depth) open.pop();
    open.push({ depth, text: line.trim() });
    return [line.trim(), open.at(-2)?.text ?? null];
  });
}

/** Whether nothing but blanks within lines came or went: `X = 1` and `X=1` are two things to a shell. */
function isRespaced(old: Uint8Array, own: Uint8Array): boolean {
  const spaced = (text: Uint8Array, by: string): string =>
    latin1(text).split("\n").map((line) => line.trim().replace(/[ \t]+/g, by)).join("\n");
  return spaced(old, "") === spaced(own, "") && spaced(old, " ") !== spaced(own, " ");
}

/** Whether `own` negated an operand that `now` has as it was: `!u || u.admin` doesn't contain `!u.admin`. */
function lacksNegation(...texts: [old: Uint8Array, own: Uint8Array, now: Uint8Array]): boolean {
  const [old, own, now] = texts.map((text) =>
    new Set(latin1(text).replace(/\bnot +/g, "!").match(/!?(?:[\w.$]|->){1,200}/g))
  );
  return [...own!].some((operand) =>
    operand[0] === "!" &&
    [old!, now!].every((all) => !all.has(operand) && all.has(operand.slice(1)))
  );
}

const DECORATOR = /^(?:@[\w.]|#\[\w)/;
const LEAVES_CASE = /^(?:break|continue|return|throw)\b/;
const CASE = /^(?:case\b.*|default):/;

/** Whether lines put in are about their neighbour, a decorator or a `break`, and `now` has them for a neighbour of its own. */
function isDetached(...texts: [old: Uint8Array, own: Uint8Array, now: Uint8Array]): boolean {
  const [old, own, now] = texts.map((text) =>
    latin1(text).split("\n").map((line) => line.trim()).filter(Boolean)
  ) as Three<string[]>;
  if (old.length > 0 || own.length === 0) return false;
  if (own.every((line) => DECORATOR.test(line))) {
    return now.slice(now.lastIndexOf(own.at(-1)!) + 1).some((line) =>
      /\b(?:def|class|fn) |\{$/.test(line)
    );
  }
  return own.length === 1 && LEAVES_CASE.test(own[0]!) &&
    now.slice(0, Math.max(0, now.indexOf(own[0]!))).some((line) => CASE.test(line));
}

type Three<T> = [T, T, T];

/** Whether `now` has what `own` made of `old`. */
export function containsEdit(old: Uint8Array, own: Uint8Array, now: Uint8Array): boolean {
  if (isRespaced(old, own)) {
    return isMergedByWords([old, now, own, now]) || latin1(now).includes(latin1(own).trim());
  }
  return !isInOtherBlock(old, own, now) && !lacksArgument(old, own, now) &&
    !lacksNegation(old, own, now) && !isDetached(old, own, now) &&
    hasEdit(old, own, now) &&
    hasEdit(withoutRemarks(old), withoutRemarks(own), withoutRemarks(now));
}

/** Without remarks after code: one that quotes an edit doesn't make it. */
export const withoutRemarks = (text: Uint8Array): Uint8Array =>
  Buffer.from(latin1(text).replace(/(?<=\S)[ \t]{1,40}(?:#|\/\/|\/\*|--) .*/g, ""), "latin1");

function hasEdit(old: Uint8Array, own: Uint8Array, now: Uint8Array): boolean {
  // By items alone, an edit of what the other deleted would look like a deletion and an insertion.
  const inOrder = (parts: (text: Uint8Array) => string[]) =>
    isBetween(parts(old), parts(own), parts(now));
  if (inOrder(items) && inOrder(wordList)) return true;
  if (isMergedByWords([old, now, own, now])) return true;
  if (inOrder(tokens) && areApart(own, old, now)) return true;
  // Lines broken anew.
  if (items(old).join("") === items(own).join("")) return true;
  // The same edit, formatted by one of the two.
  if (styled(own) === styled(now) && styled(own) !== styled(old)) return true;
  // Deleted lines may share signs with what stands there instead.
  return splitLines(own).count < splitLines(old).count && isBetween(items(old), items(own), []) &&
    wordList(own).length < wordList(old).length &&
    inOrder(wordList);
}

/**
 * Whether `via` lies on a shortest way from `from` to `to`: then `to` has, in order, all that `via` inserted, and nothing
 * that it deleted. False also where they differ too much to tell.
 */
export function isBetween(
  from: readonly string[],
  via: readonly string[],
  to: readonly string[],
): boolean {
  const [first, second] = [distance(from, via), distance(via, to)];
  if (first === 0 || second === 0) return true;
  return first + second < Infinity && first + second === distance(from, to);
}

/** Longer stretches aren't compared letter by letter. */
const LETTERS = 2000;

/** Whether the result has every letter that either side put in or took out, and no other change: `-eux` of `-eu` and `-ex`. */
export function isMergedByLetters(texts: readonly Uint8Array[]): boolean {
  if (texts.some(({ length }) => length > LETTERS)) return false;
  // Within words only: signs and blanks that a formatter adds could pass for a side's.
  if (new Set(texts.map((text) => latin1(text).replace(/\w+/g, "w"))).size > 1) return false;
  const [base, ours, theirs, result] = texts.map((text) => [...latin1(text)]) as Four<string[]>;
  return distance(base, result) === distance(base, ours) + distance(base, theirs) &&
    isBetween(base, ours, result) && isBetween(base, theirs, result);
}

type Four<T> = [T, T, T, T];

/**
 * The fewest insertions and deletions from `a` to `b` (Myers 1986, without the shortcuts that git's diff takes), or
 * Infinity.
 */
function distance(a: readonly string[], b: readonly string[]): number {
  const [short, long] = a.length <= b.length ? [a, b] : [b, a];
  let matched = 0;
  for (const token of long) if (token === short[matched]) matched++;
  if (matched === short.length) return long.length - short.length;

  const most = Math.min(MAX_EDITS, a.length + b.length);
  const middle = most + 1;
  const furthest = new Int32Array(2 * middle + 1);
  for (let edits = 0; edits <= most; edits++) {
    for (let k = -edits; k <= edits; k += 2) {
      const [left, right] = [furthest[middle + k - 1]!, furthest[middle + k + 1]!];
      let x = k === -edits || k !== edits && left < right ? right : left + 1;
      while (x < a.length && a[x] === b[x - k]) x++;
      if (x >= a.length && x - k >= b.length) return edits;
      furthest[middle + k] = x;
    }
  }
  return Infinity;
}

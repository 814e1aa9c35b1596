/** Whether one version of a text contains another's edit, decided by edit distance and not by likeness. */
import { asBuffer } from "../../git/oid.ts";

/** A whole number or version, a word, a single sign, or one character of a script without spaces. White space only separates. */
const TOKEN = /[\xe0-\xf4][\x80-\xbf]+|-?v?\d\w*(?:[.-]\w+)*|[\w\x80-\xdf]+|[^ \t\r\n]/g;
/** Past so many edits nothing is proved: the cost grows with their square. */
const MAX_EDITS = 4000;

const tokens = (text: Uint8Array): string[] => asBuffer(text).toString("latin1").match(TOKEN) ?? [];

/**
 * Whether `edited` lies on a shortest way from `base` to `result`, token by token: then `result` has, in order, all
 * that `edited` inserted, and nothing that it deleted. False also where the texts differ too much to tell.
 */
export function containsEdit(base: Uint8Array, edited: Uint8Array, result: Uint8Array): boolean {
  const [from, via, to] = [tokens(base), tokens(edited), tokens(result)];
  const [first, second] = [distance(from, via), distance(via, to)];
  if (first === 0 || second === 0) return true;
  return first + second < Infinity && first + second === distance(from, to);
}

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

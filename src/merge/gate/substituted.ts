/**
 * One side changed a value or an operator, the other extracted it (a constant, a table, a helper), and the merge made the
 * same change there. No line of the result is like the side's, and nothing is lost.
 *
 * ```text
 *  base            the side        the other          the merge
 *  get(wait=10)    get(wait=30)    WAIT = 10          WAIT = 30
 *                                  get(wait=WAIT)     get(wait=WAIT)
 * ```
 */
import { Buffer } from "node:buffer";
import { diffLines } from "../text/diff.ts";
import { alignChanges } from "../text/hunks.ts";
import { classifyLines, type Lines, splitLines } from "../text/lines.ts";
import { withoutRemarks } from "./contains.ts";
import { lineOf, slice } from "./layout.ts";
import { latin1 } from "./words.ts";

const [BASE, RESULT] = [0, 3];
/** Changes of more lines than this aren't paired line by line. */
const LINES = 20;

/** Nothing is left out: a line that is undone must differ in nothing else, not in a bracket nor in a blank. */
const tokensOf = (text: Uint8Array): string[] =>
  latin1(text).match(/[\w\x80-\xff]+|[<>=!&|+*/%^-]+|[^]/g) ?? [];

interface Substitution {
  readonly from: string;
  readonly to: string;
  /** The line before it and after it, each in its text. */
  readonly old: number;
  readonly now: number;
}

/**
 * The texts as if neither the side nor the merge had made such changes; null where there is none.
 * @param texts base, ours, theirs and the result
 */
export function withoutSubstituted(texts: readonly Uint8Array[]): Uint8Array[] | null {
  const lines = texts.map(splitLines);
  const { ids, tables } = classifyLines(lines);
  const diff = (a: number, b: number) => diffLines(ids[a]!, ids[b]!, tables, "bounded");
  const substitutions = (a: number, b: number): Substitution[] =>
    diff(a, b).filter(({ removed, added }) => removed === added && added <= LINES)
      .flatMap(({ at, newAt, added }) =>
        Array.from(
          { length: added },
          (_, n) => substitution(lines[a]!, at + n, lines[b]!, newAt + n),
        )
      ).filter((one) => one !== null);
  const count = (text: number, from: number, length: number, token: string): number =>
    tokensOf(slice(lines[text]!, from, length)).filter((one) => one === token).length;
  const inBase = new Set(ids[BASE]);
  const undone = texts.map(() => new Map<number, Uint8Array>());

  for (const [side, other] of [[1, 2], [2, 1]] as const) {
    const made = substitutions(other, RESULT).filter(({ old }) => !inBase.has(ids[other]![old]!));
    if (made.length === 0 || made.length > LINES) continue;
    const hunks = alignChanges(
      diff(BASE, other),
      diff(BASE, side),
      ids[other]!,
      ids[side]!,
      ids[BASE]!.length,
    )
      .filter(({ take }) => take === "conflict");
    for (const { from, to, old, now } of substitutions(BASE, side)) {
      const twin = made.find((one) => one.from === from && one.to === to);
      const hunk = twin &&
        hunks.find(({ base, baseCount }) => old >= base && old < base + baseCount);
      if (!twin || !hunk) continue;
      // It has to have left its place, or the other side's new line is about something else.
      const isWithin = twin.old >= hunk.ours && twin.old < hunk.ours + hunk.oursCount;
      const left = count(other, hunk.ours, hunk.oursCount, from) - (isWithin ? 1 : 0);
      if (left >= count(BASE, hunk.base, hunk.baseCount, from)) continue;
      undone[side]!.set(now, slice(lines[BASE]!, old, 1));
      undone[RESULT]!.set(twin.now, slice(lines[other]!, twin.old, 1));
    }
  }
  if (undone[RESULT]!.size === 0) return null;
  return lines.map((text, i) =>
    Buffer.concat(
      Array.from({ length: text.count }, (_, n) => undone[i]!.get(n) ?? slice(text, n, 1)),
    )
  );
}

/** Null unless two lines of code differ in exactly one token. */
function substitution(a: Lines, old: number, b: Lines, now: number): Substitution | null {
  if (/^\s*(?:#|\/[/*]|\*|--)/.test(lineOf(b, now))) return null;
  const both = [slice(a, old, 1), slice(b, now, 1)];
  if (latin1(withoutRemarks(both[0]!)) === latin1(withoutRemarks(both[1]!))) return null;
  const [before, after] = both.map(tokensOf);
  if (before!.length !== after!.length) return null;
  const [at, more] = [...before!.keys()].filter((i) => before![i] !== after![i]);
  return at === undefined || more !== undefined
    ? null
    : { from: before![at]!, to: after![at]!, old, now };
}

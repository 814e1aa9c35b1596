/** Large, repetitive texts with many edits. The diff may pair other lines than git does, but the verdict is the same. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { mergeBothWays, twoSides } from "./compared.ts";
import { withoutMarkers } from "./git-merge-tree.ts";

/** Gives a number below its argument. */
type Random = (below: number) => number;
type Texts = [base: string[], ours: string[], theirs: string[]];

const seeded = (state: number): Random => (below) => {
  state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
  return Math.floor(state / 2 ** 32 * below);
};

const times = <T>(n: number, make: (i: number) => T): T[] =>
  Array.from({ length: n }, (_, i) => make(i));

/** Copies `kept()` lines, replaces up to `most` by `added()`, and so on to the end. */
function edited(
  random: Random,
  base: readonly string[],
  { kept, most, added }: { kept(): number; most: number; added(): string[] },
): string[] {
  const lines: string[] = [];
  for (let at = 0; at < base.length; at += random(most + 1)) {
    lines.push(...base.slice(at, at += kept()), ...added());
  }
  return lines;
}

function compare(count: number, make: (random: Random, index: number) => Texts): void {
  const cases = times(count, (i) => {
    const [base, ours, theirs] = make(seeded(i + 1), i).map((lines) => ({ f: lines.join("") }));
    return twoSides(base!, ours!, theirs!);
  });
  mergeBothWays(
    cases,
    {},
    ({ git, own }, i) => assert.deepEqual(withoutMarkers(own), withoutMarkers(git), `case ${i}`),
  );
}

/** Both sides edit a text of `size` lines, of which there are `kinds`. */
function ofFewKinds(
  random: Random,
  { size, kinds, kept, most }: { size: number; kinds: number; kept(): number; most: number },
): Texts {
  const line = (): string => `${random(kinds)}\n`;
  const base = times(size, line);
  const side = () =>
    edited(random, base, { kept, most, added: () => times(random(most + 1), line) });
  return [base, side(), side()];
}

describe("large texts merge as in git", () => {
  test("when every line occurs dozens of times", () =>
    compare(36, (random, i) => {
      const each = 62 + i % 6;
      const base = times(5 * each, (n) => `${n % 5}\n`);
      base.forEach((line, n) => {
        const other = random(n + 1);
        [base[n], base[other]] = [base[other]!, line];
      });
      const added = () => times(random(6), () => `${random(5)}\n`);
      const side = () => edited(random, base, { kept: () => random(20), most: 5, added });
      return [base, side(), side()];
    }));

  test("when only frequent lines are left of the base", () =>
    compare(24, (random, i) => {
      const some = (name: string, n: number, odds: number) =>
        times(n, () => random(odds) === 0 ? `${random(3)}\n` : `${name} ${random(1e9)}\n`);
      const base = times(40, () => some("base", random(150), 1 + random(8))).flat();
      const side = (name: string) =>
        base.flatMap((line) => line.length === 2 ? [line] : some(name, random(3), 6 + i));
      return [base, side("ours"), side("theirs")];
    }));

  test("when there are hundreds of edits and no unique line", () =>
    compare(
      12,
      (random, i) =>
        ofFewKinds(random, { size: 3000, kinds: 3 + 2 * i, kept: () => random(12), most: 6 }),
    ));

  test("when the edits exceed the work limit", () =>
    compare(2, (random, i) => {
      const [odds, short] = i === 0 ? [4, 19] : [20, 4];
      const kept = (): number => random(odds) === 0 ? 15 + random(30) : random(short);
      return ofFewKinds(random, { size: 40_000, kinds: 40, kept, most: 3 });
    }));
});

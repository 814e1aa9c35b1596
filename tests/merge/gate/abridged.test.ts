/** Long files are judged by excerpts, and reported with their own line numbers. */
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import fc from "fast-check";
import { abridge } from "../../../src/merge/gate/abridged.ts";
import { atOnce } from "../../../src/merge/steps.ts";
import { merged, passes, refused, refuses, step } from "./repo.ts";

const LINES = Array.from({ length: 105_000 }, (_, i) => `entry_${i} = compute_the(value)\n`);
/** The file with other text for some lines, counted from 1. */
const file = (...edits: Record<number, string>[]) => {
  const all: Record<number, string> = Object.assign({}, ...edits);
  return { f: LINES.map((line, i) => all[i + 1] ?? line).join("") };
};
const everywhere = Object.fromEntries(
  Array.from({ length: 1050 }, (_, i) => [i * 100 + 50, `renamed_${i}()\n`]),
);

for (const [kind, rest] of Object.entries({ "few changes": {}, "changes all over": everywhere })) {
  describe(`a long file with ${kind}`, () => {
    const hers = { 20_000: "require_admin(request)\n", 60_000: "audit_trail(user)\n" };
    const his = { 20_000: "rate_limit(request)\n" };
    const both = { 20_000: hers[20_000] + his[20_000] };
    const settled = (...edits: Record<number, string>[]) =>
      merged(file(), file(rest, hers), file(his), file(rest, ...edits));

    test("passes with both sides' work", () => passes(settled(hers, both)));

    test("is refused for one side of its conflict", () => refuses(settled(hers, his), ["f"]));

    test("is refused for an undone edit, until a later commit changes that line", () => {
      const dir = settled(both);
      assert.match(refused(dir).report, /line 60000 of its version/);
      step(dir, file(rest, both, { 300: "elsewhere()\n" }));
      refuses(dir, ["f"]);
      step(dir, file(rest, both, { 60_000: "on_purpose()\n" }));
      passes(dir);
    });
  });
}

test("a long file that the merge changed all over passes only if reindented", () => {
  const [hers, his] = [{ 10: "audit_trail(user)\n" }, { 500: "rate_limit(request)\n" }];
  const indented = ({ f }: { f: string }) => ({ f: f.replace(/^(?=.)/gm, "  ") });
  passes(merged(file(), file(hers), file(his), indented(file(hers, his))));
  refuses(merged(file(), file(hers), file(his), indented(file(his))), ["f"]);
});

test("excerpts leave out the same lines of every version", () => {
  const edit = fc.tuple(fc.constantFrom(1, 2, 101, 102, 201, 202, 203, 5000, 105_000), fc.nat(3));
  fc.assert(
    fc.property(fc.array(fc.array(edit), { minLength: 4, maxLength: 4 }), (versions) => {
      const texts = [[], ...versions].map((edits, n) =>
        file(Object.fromEntries(edits.map(([at, count]) => [at, `new_${n}\n`.repeat(count)]))).f
      );
      const excerpts = atOnce(abridge(texts.map((text) => new TextEncoder().encode(text))))!.texts;
      const leftOut = texts.map((text, i) => {
        const kept = new Set(new TextDecoder().decode(excerpts[i]).split("\n"));
        return text.split("\n").filter((line) => !kept.has(line)).join();
      });
      assert.equal(new Set(leftOut).size, 1);
    }),
    { numRuns: 15 },
  );
});

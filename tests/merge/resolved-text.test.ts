import assert from "node:assert/strict";
import { test } from "node:test";
import { changesOnlyConflicts, hasOnlyLinesOf } from "../../src/merge/resolved-text.ts";

const MARKED = "a b <<<<<<< x ======= y >>>>>>> c d <<<<<<< p ======= q >>>>>>> e";

for (
  const [resolved, expected] of [
    ["a b x y c d p q e", true],
    ["a b y x c d q e", true],
    ["a b c d e", true],
    ["b a x y c d p q e", false],
    ["a b x c y d p q e", false],
    ["a b x yc d p q e", false],
    ["a b x y c d p e q", false],
    ["a b x y c d p q", false],
  ]
) {
  test(`"${resolved}" changes ${expected ? "only" : "more than"} the conflicts`, () => {
    for (const newline of ["\n", "\r\n"]) {
      const text = (words) => `${words} `.replaceAll(" ", newline);
      assert.equal(changesOnlyConflicts(text(MARKED), text(resolved)), expected);
    }
  });
}

test("a line that is repeated once more is a new line", () => {
  assert.equal(hasOnlyLinesOf("a\nb\na\n", "b\na\na\n"), true);
  assert.equal(hasOnlyLinesOf("a\nb\na\n", "b\nb\na\n"), false);
});

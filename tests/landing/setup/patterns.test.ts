import assert from "node:assert/strict";
import { test } from "node:test";
import { expandBraces } from "../../../src/landing/settings/braces.ts";
import { pathMatcher } from "../../../src/landing/settings/path-patterns.ts";

test("braces expand, also when nested, unless they are plain text", () => {
  assert.deepEqual(expandBraces("{a,b{c,}}.{x,y}").sort(), [
    "a.x",
    "a.y",
    "b.x",
    "b.y",
    "bc.x",
    "bc.y",
  ]);
  for (const plain of ["{{name}}/a", "\\{a,b}", "{a\\,b}", "{a,b", "a,b}", "[{]a,b}"]) {
    assert.deepEqual(expandBraces(plain), [plain]);
  }
  assert.equal(expandBraces("{a,b}".repeat(8)).length, 256);
  assert.equal(expandBraces("{a,b}".repeat(100)), null);
});

test("each alternative matches as a pattern of its own", () => {
  const matches = pathMatcher(["**/*.{ts,tsx}", "!{gen,src/old}/"]);
  const paths = [
    "a.ts",
    "src/a.tsx",
    "a.js",
    "x/gen/a.ts",
    "src/old/a.ts",
    "x/src/old/a.ts",
    "a.{ts,tsx}",
  ];
  assert.deepEqual(paths.filter((path) => matches(path)), [
    "a.ts",
    "src/a.tsx",
    "x/src/old/a.ts",
    "a.{ts,tsx}",
  ]);
});

test("a submodule matches a pattern for its folder or for something in it", () => {
  for (
    const patterns of [["vendor/lib/"], ["lib"], ["/vendor"], ["vendor/lib/**"], [
      "/vendor/lib/src/*.c",
    ], ["**", "!vendor/lib/docs"]]
  ) {
    assert.ok(pathMatcher(patterns)("vendor/lib/"), patterns.join());
  }
  for (const patterns of [["vendor/library/"], ["*.c"], ["**", "!vendor/lib/"]]) {
    assert.ok(!pathMatcher(patterns)("vendor/lib/"), patterns.join());
  }
});

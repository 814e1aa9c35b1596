/** The files and the first test that a failing log names. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { firstFailure } from "../../../../src/landing/checks/runs/failure-names.ts";
import { mentionedIn } from "../../../../src/landing/lander/train/collisions/mentioned-files.ts";

for (
  const [log, path, expected] of [
    ['Error: Could not resolve "./util/old"', "src/lib/util/old.js", true],
    ["Error: Cannot find module '../old'", "lib/old.js", true],
    ["Error: boom\n  at /tmp/checkout/lib/old.js:3:1", "lib/old.js", true],
    ["ModuleNotFoundError: No module named 'app.old'", "src/app/old.py", true],
    ["one.c:1:10: fatal error: old.h: No such file", "include/old.h", true],
    ["ERROR: cannot read données/été.txt.", "données/été.txt", true],
    ["Error: in other/index.js", "lib/index.js", false],
    ["Error: the old value is wrong", "lib/old.js", false],
    ["Error: at /tmp/node_modules/x/lib/old.js", "lib/old.js", false],
    ["PASS test/old.js\nFAIL test/new.js", "test/old.js", false],
  ]
) {
  test(`${JSON.stringify(log)} ${expected ? "mentions" : "does not mention"} ${path}`, () => {
    assert.equal(mentionedIn(log)(path), expected);
  });
}

test("the notice for pytest is its first failed test", () => {
  const first = "FAILED tests/test_b.py::test_sum - assert 1 == 2";
  assert.equal(firstFailure(`=== FAILURES ===\n${first}\nFAILED tests/test_a.py::test_x`), first);
});

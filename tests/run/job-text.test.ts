/** What `run` and the slow suite's script publish of a text gives no orders to the git host. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { withoutSkipMarkers } from "../../src/landing/integrate/skip-ci.ts";
import { withoutOrders } from "../../src/run/base/job-text.ts";

const SCRIPT = join(import.meta.dirname, "../../examples/slow-suite/plain-text.sh");

function plain(input: string): string {
  const output = withoutOrders(input);
  assert.equal(execFileSync(SCRIPT, { input, encoding: "utf8" }), output);
  return output;
}

test("a job's text loses the same skip markers as a landing", () => {
  const text = `[skip ci] [CI SKIP] [no ci] [skip_ci] [ci-skip] [skip actions] [actions skip]
[skip travis-ci] [skip azp] ***NO_CI*** [skip it]\nskip-checks: true\nskip-checks:true\n`;
  assert.equal(plain(text), withoutSkipMarkers(text));
});

test("no keyword is followed by a reference to an issue", () => {
  for (
    const expected of [
      "close (#12).",
      "CLOSES: (#12), #13 and fixed\t(#14)\r",
      "Resolves (group/sub/shop#12)",
      "Implementing issues (#1) and #2",
      "reopen (!12)",
      "Fix (GH-12), fixes (GL-13)",
      "Closing (https://git.example.com/shop/-/issues/12#note_3), please",
      "fix (#1,close:(#2))",
      "Fix (https://me:hunter22@example.com/db)",
    ]
  ) assert.equal(plain(expected.replace(/[()]/g, "")), expected);
});

test("other text is unchanged", () => {
  const text =
    "fix: UTF-8 in the café\nSee #12 (#13), and fix it!\nFix (#1) a[0] C:\\new fixture#2\n";
  assert.equal(plain(text), text);
});

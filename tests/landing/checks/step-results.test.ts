/** The last lines of a passing command show that it ran tests. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { recordStep } from "../../../src/landing/checks/runs/step-results.ts";

function lastLinesOf(output) {
  const recorder = recordStep({ command: "npm test" }, (text) => text);
  recorder.add(output);
  return recorder.end({ exit: 0, timedOut: false, ms: 1 }).output;
}

test("a table of coverage does not hide the number of tests", () => {
  const rows = Array.from({ length: 20 }, (_, n) => `file${n}.js | 90 | 80 | 100 | 90 |`);
  assert.equal(lastLinesOf(`263 passing\n\n${rows.join("\n")}\n`), "263 passing");
  assert.equal(lastLinesOf(`${rows[0]}\n`), rows[0]);
});

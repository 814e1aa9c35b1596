/** The line limits of short output hold for any number of messages. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { describeResult } from "../../cli/output/landing.ts";
import { createShortOutput, MAX_LINES } from "../../cli/output/short.ts";

const many = (count, word) => Array.from({ length: count }, (_, i) => `${word} ${i}.`);
const COUNTS = [0, 1, 5, 8, 40, 500];
const oid = "a".repeat(40);

function capture() {
  const lines = [];
  const print = (text) => lines.push(text);
  return { lines, short: createShortOutput({ line: print, remedy: print }) };
}

for (const [outcome, limit] of [["landed", MAX_LINES.success], ["refused", MAX_LINES.failure]]) {
  test(`a ticket that is ${outcome} takes at most ${limit} lines and keeps its warnings`, () => {
    const cases = COUNTS.flatMap((a) => COUNTS.flatMap((b) => COUNTS.map((c) => [a, b, c])));
    for (const [notices, warnings, details] of cases) {
      const { lines, short } = capture();
      for (const kind of ["update", "stream", "line"]) {
        for (const text of many(notices, kind)) short.onProgress({ kind, text });
      }
      for (const text of many(warnings, "own")) short.onProgress({ kind: "warn", text });
      const list = many(details, "detail");
      const result = {
        ...{ outcome, ticket: 7, candidate: oid, landed: oid, tip: oid, reason: "r", machine: "m" },
        ...{ files: list, regions: list, flaky: list, skipped: list, report: list.join("\n") },
        warnings: many(details, "lander"),
      };
      const text = describeResult(result, { room: short.flush(limit) });
      const all = [...lines, text.trimEnd()].join("\n");
      assert.ok(all.split("\n").length <= limit, all);
      assert.doesNotMatch(all, /update|stream/);
      if (outcome === "refused") assert.match(all, /agentq show 7 --log$/);
      if (warnings > 40 || details > 40) continue;
      for (const one of [...many(warnings, "own"), ...result.warnings]) {
        assert.ok(all.includes(one), one);
      }
    }
  });
}

test("a wait for the job limit is shown at once, and only once", () => {
  const { lines, short } = capture();
  for (const text of many(3, "--jobs")) short.onProgress({ kind: "update", text });
  assert.deepEqual(lines, ["--jobs 0."]);
});

/** When `--max-cost` allows no further start. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { capReached } from "../../src/run/rules/run-end.ts";

for (
  const [name, inherited, costs, cap] of [
    ["one timeout leaves the rest of the budget", [], [1, null], null],
    ["a killed start costs as much as the dearest", [], [1, 2, null], "cost"],
    ["a later price holds for an earlier kill", [], [null, 2.5], "cost"],
    ["the first start may hang", [], [null], null],
    ["two starts without any price end the run", [], [null, 0, null], "unknown-cost"],
    ["a run that has died counts", [2, null], [1], "cost"],
    ["a run that has died before any price leaves a budget", [null, null], [], null],
  ]
) {
  test(name, () => {
    const spending = { starts: costs.length, costs, inherited };
    assert.equal(capReached(spending, { maxRuns: Infinity, maxCost: 5 }), cap);
    assert.equal(capReached(spending, { maxRuns: Infinity, maxCost: Infinity }), null);
  });
}

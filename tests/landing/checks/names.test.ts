/** What text calls machines and the holders of job slots. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { listHolders } from "../../../src/landing/checks/runs/labels.ts";
import { adviseOnBreakage } from "../../../src/landing/lander/train/broken/advice.ts";

for (
  const [holders, expected] of [
    [["task 2", "task 3"], "task 2 and task 3"],
    [["task 2", "task 3", "task 2"], "two runs of task 2 and task 3"],
    [["task 9 of shop", "task 9 of shop", "task 9 of shop"], "3 runs of task 9 of shop"],
    [["a trial run of shop", "a trial run of shop"], "two trial runs of shop"],
    [["another run", "another run"], "two other runs"],
  ]
) {
  test(`job slots are held by ${expected}`, () => assert.equal(listHolders(holders), expected));
}

for (
  const [failedOn, expected] of [
    [["ci-22222222"], /on vm, .* only on ci\.$/],
    [["vm-11111111", "vm-22222222"], /on vm, and the branch now fails it there/],
    [["vm-22222222"], /on vm-11111111, .* only on vm-22222222\.$/],
  ]
) {
  test(`a suffix only tells machines apart: ${failedOn}`, () => {
    const { broken } = adviseOnBreakage(1, {
      ...{ failedOn, passedOn: "vm-11111111", lastPass: "a".repeat(40), count: 0, commits: [] },
      asked: { ticket: 0, who: "Ada" },
    });
    assert.match(broken.advice[0], expected);
  });
}

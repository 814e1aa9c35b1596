/** The cap on the agent's starts. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { createStarts } from "../../src/run/starts.ts";

function capped(maxRuns) {
  const state = { now: 0, isDrained: false };
  const drain = () => state.isDrained = true;
  return { state, starts: createStarts({ maxRuns, patienceMs: 100 }, drain, () => state.now) };
}

test("a job waits for the last start, and gets it only if that is given back", async () => {
  const { state, starts } = capped(1);
  await starts.grant("a");
  const [second, third] = [starts.grant("b"), starts.grant("c")];
  starts.giveBack(1);
  starts.close("a");
  await second;
  assert.equal(state.isDrained, false);
  starts.succeeded("b");
  await assert.rejects(third, { code: "interrupted" });
  assert.equal(state.isDrained, true);
});

test("starts that are given back for too long end the run", async () => {
  const { state, starts } = capped(2);
  for (; !state.isDrained && state.now < 1000; state.now += 10) {
    await starts.grant("a");
    starts.giveBack(1);
    starts.close("a");
  }
  assert.equal(state.now, 120);
});

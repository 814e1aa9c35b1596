/** What a waiting caller reads, for each state of a train of tasks 0 to 4. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { describeTurn } from "../../../src/landing/lander/loop/progress.ts";
import { followProgress } from "../../../src/landing/client/submission/own-progress.ts";
import { describeProgress } from "../../../src/landing/lander/train/progress-text.ts";
import { PROBE } from "../../../src/landing/lander/train/run-kind.ts";

const run = (first, last, more = {}) => ({
  subject: { key: `${first} ${last}`, first, last, checks: ["a"], ...more },
  ...{ id: `${first} ${last}`, machine: "here", local: {}, startedAt: 0, verdict: null },
});
const probe = (end) => run(0, 4, { alone: true, checks: [`${PROBE}a:${end}`] });
const failed = { ...run(0, 4), verdict: { failed: {}, failedTests: ["a.test.ts"] } };
const SLEEP = { do: "sleep", turn: { why: "running" }, lacksSlot: true };

function viewOf({ facts = [], probes = [], states = {}, now = 10_000, holder = "task 9 of shop" }) {
  const places = [0, 1, 2, 3, 4].map((ticket) => ({
    ticket: { message: { ticket, agentq: { task: `t${ticket}` } } },
    ...{ state: "waiting", findings: [], ...states[ticket] },
  }));
  const work = {
    ...{ train: { places, facts }, facts, probes, runMs: 40_000 },
    config: { parallel: 8, batch: 8 },
    machine: { name: "here", jobs: 1, slotHolders: [holder] },
  };
  return { snapshot: { next: 0 }, control: { cancelled: [] }, now, work };
}

/** The caller has tasks 2 and 4. */
function follow() {
  const lines = [];
  const progress = { update: (text) => lines.push(text) };
  return {
    lines,
    ...followProgress({ progress }, 2, [2, 4].map((task) => ({ ticket: task, task }))),
  };
}

// deno-fmt-ignore
const CASES = [
  [{ facts: [run(0, 4)] }, "tasks 2 and 4 are being checked with 3 others, about 30s more"],
  [{ facts: [run(4, 4, { coversFrom: 2 })] }, "tasks 2 and 4 are being checked with 1 other, about 30s more"],
  [{ facts: [run(0, 4)], states: { 1: { state: "recorded" } } }, "tasks 2 and 4 are being checked with 2 others, about 30s more"],
  [{ facts: [run(0, 1)] }, "tasks 2 and 4 wait for another task's check, about 1m 10s more"],
  [{ facts: [run(2, 2)], now: 50_000 }, "task 2 is being checked; task 4 waits for another task's check"],
  [{}, "tasks 2 and 4 wait for a job slot on this machine, held by task 9 of shop"],
  [{ holder: "task 2" }, "task 2 waits for an earlier run to end; task 4 waits for a job slot on this machine, held by task 2"],
  [{ facts: [failed, run(0, 1)] }, "tasks 2 and 4 were in a failed run, and wait while agentq finds which change broke it"],
  [
    { facts: [{ ...failed, subject: run(0, 2).subject }, run(0, 1)] },
    "task 2 was in a failed run, and waits while agentq finds which change broke it; task 4 waits while agentq finds which change broke a check",
  ],
  [
    { facts: [{ ...failed, subject: run(2, 2).subject }, run(0, 1)], states: { 2: { state: "suspect" } } },
    "task 2 may have broken a check, and waits for a run that settles it; task 4 waits while agentq finds which change broke a check",
  ],
  [
    { probes: [probe("x")], states: { 2: { state: "suspect", guess: { basis: "probed", failure: failed } } } },
    "task 2 has failed twice in a.test.ts, and will probably be refused; task 4 waits while agentq finds which change broke a check",
  ],
];

for (const [state, expected] of CASES) {
  test(expected, () => {
    const { lines, listeners } = follow();
    listeners.onAction(viewOf(state), SLEEP);
    assert.deepEqual(lines, [expected]);
  });
}

test("a changing estimate repeats no line", () => {
  const { lines, listeners } = follow();
  for (const now of [1000, 20_000, 90_000]) {
    listeners.onAction(viewOf({ facts: [run(0, 4)], now }), SLEEP);
  }
  assert.equal(lines.length, 1);
});

test("another task's merge is mentioned only if the time runs out during it", () => {
  const { lines, listeners, atEnd } = follow();
  listeners.onProgress("ticket 0: merging", "task 0: merging");
  assert.deepEqual(lines, []);
  assert.match(describeProgress(atEnd(true)), /^task 2 .* use a longer --wait-timeout$/);
  assert.equal(describeProgress(atEnd(false)), "task 2 waits in the queue");
});

test("a ticket that has landed early is not ahead", () => {
  const snapshot = { next: 0, unacked: 4, early: [{ message: { ticket: 1 } }] };
  const texts = [3, null].map((ticket) =>
    describeTurn({ why: "not-now", because: "busy" }, snapshot, ticket)
  );
  assert.deepEqual(texts, ["ticket 3: 2 ahead; busy", "3 queued; busy"]);
});

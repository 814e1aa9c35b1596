/** Which passes show that a machine is healthy, so that its failure is the ticket's. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { blame } from "../../../../src/landing/lander/train/blame.ts";

const CHECK = { id: "test", by: "branch" };
const CAR = { number: 0, base: "base", checks: [CHECK] };

/** A run of one ticket that takes 10 ms. */
const runOf = (ticket, startedAt, failed, more) => ({
  machine: "laptop",
  subject: { first: ticket, last: ticket, checks: [CHECK.id], control: false, ...more },
  startedAt,
  at: startedAt + 10,
  verdict: { failed },
});
const failure = (startedAt, more) => runOf(0, startedAt, { check: CHECK.id, exit: 1 }, more);
const passBehind = (startedAt) => runOf(1, startedAt, null);

/** Who is blamed for ticket 0, whose base is known to pass. */
function blamed(...all) {
  const own = all.filter(({ subject }) => subject.last === CAR.number);
  return blame(CAR, { own, all, retries: 1, history: () => ({ passes: true }) })
    .map(({ on }) => on);
}

test("a pass that began after a failure blames the ticket", () => {
  assert.deepEqual(blamed(failure(100), passBehind(120)), ["ticket"]);
});

test("an earlier pass does not, because the machine may have broken since", () => {
  assert.deepEqual(blamed(passBehind(80), failure(100)), ["suspect"]);
  assert.deepEqual(blamed(failure(100), passBehind(105)), ["suspect"]);
});

test("a failed retry needs no pass after it", () => {
  const retry = failure(120, { retry: true });
  assert.deepEqual(blamed(failure(100), retry), ["suspect"]);
  assert.deepEqual(blamed(failure(100), passBehind(105), retry), ["ticket"]);
});

/** Whose fault a failure of the agent is. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { createBlame, patienceMs } from "../../src/run/rules/blame.ts";

const HOUR = 3600_000;

function night(maxAttempts = 5, failedEarlier = []) {
  const clock = { now: 0 };
  const blame = createBlame({ maxAttempts, backoff: {} }, failedEarlier, () => clock.now);
  const job = (id) => ({ queue: "q", id, name: id });
  return {
    clock,
    blame,
    succeed: (id) => blame.succeeded(job(id)),
    /** Returns what becomes of the job. Without `edits`, the agent has changed nothing. */
    fail(id, edits?) {
      const kept = edits ? { clone: edits } : null;
      const acquittal = blame.failed(job(id), { before: "", after: edits ?? "", kept });
      return acquittal === null ? "counted" : acquittal.pausesWorker ? "paused" : "deferred";
    },
    refunds() {
      const paid = [];
      blame.settle(({ job, attempts, kept }) => paid.push([job.id, attempts, kept?.clone]) > 0);
      return paid;
    },
    isHopeless: (id) => blame.isHopeless(`q ${id}`),
  };
}

test("one job that fails uses its attempts", () => {
  const { succeed, fail, refunds } = night();
  succeed("good");
  assert.deepEqual([fail("a"), fail("a"), fail("a"), refunds()], [...Array(3).fill("counted"), []]);
});

test("a second job that fails gives the first its attempts and edits back, once", () => {
  const { succeed, fail, refunds } = night();
  succeed("good");
  assert.deepEqual([fail("a", "half"), fail("a"), fail("b")], ["counted", "counted", "paused"]);
  assert.deepEqual([refunds(), refunds()], [[["a", 2, "half"]], []]);
});

test("jobs that fail together keep their edits once a start does nothing, but not new ones", () => {
  const { fail, refunds } = night();
  assert.deepEqual([fail("a", "half"), fail("b", "more")], ["counted", "deferred"]);
  assert.deepEqual(refunds(), [["a", 1, undefined]]);
  fail("c");
  assert.deepEqual(refunds(), [["a", 0, "half"], ["b", 0, "more"]]);
  assert.deepEqual([fail("a", "junk"), refunds()], ["counted", []]);
  assert.equal(fail("b", "more"), "deferred");
});

test("neither a lone job nor one that is to blame goes on with its edits", () => {
  const { fail, refunds, blame } = night();
  assert.deepEqual([fail("a", "half"), fail("a"), refunds()], ["counted", "counted", []]);
  blame.convict("q a");
  fail("b");
  assert.deepEqual(refunds(), [["a", 2, undefined]]);
});

test("jobs that fail before and after a success are to blame", () => {
  const { succeed, fail, refunds } = night();
  for (const id of "abc") fail(id);
  succeed("good");
  assert.deepEqual([..."abcabc"].map((id) => fail(id)), Array(6).fill("counted"));
  assert.deepEqual(refunds(), []);
});

test("the failures of an earlier run count as those before a success", () => {
  for (const [first, result] of [["good", "counted"], ["c", "paused"]]) {
    const { succeed, fail } = night(5, ["q a", "q b", "q c"]);
    succeed(first);
    assert.deepEqual([fail("a"), fail("b")], ["counted", result]);
  }
});

test("a second limit costs nothing, if a job of the first has succeeded since", () => {
  for (const successes of [["a"], ["new", "a"]]) {
    const { succeed, fail } = night();
    for (const id of "abc") fail(id);
    successes.forEach(succeed);
    assert.deepEqual([fail("b"), fail("c")], ["counted", "paused"]);
  }
});

test("waiting ends after six hours, or after the usual attempts if the agent has never worked", () => {
  const limited = night(2);
  limited.succeed("good");
  for (const id of "ababab") limited.fail(id);
  limited.clock.now = HOUR;
  const job = { queue: "q", id: "a", name: "a" };
  assert.equal(limited.blame.failed(job, { before: "", after: "", kept: null }).until, 6 * HOUR);
  assert.equal(limited.isHopeless("a"), false);
  assert.deepEqual([1000, 100].map((baseMs) => patienceMs({ baseMs })), [160_000, 16_000]);

  const broken = night(2);
  assert.deepEqual([..."aba"].map((id) => broken.fail(id)), ["counted", "deferred", "deferred"]);
  assert.deepEqual([..."ab"].map(broken.isHopeless), [true, false]);
  assert.equal(broken.fail("a"), "paused");
});

test("with one attempt, every failure is final", () => {
  const { fail } = night(1);
  assert.deepEqual([fail("a"), fail("b")], ["counted", "counted"]);
});

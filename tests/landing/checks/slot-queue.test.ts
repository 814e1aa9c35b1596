import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { openSlotQueue } from "../../../src/landing/checks/runs/slot-queue.ts";
import { tempDir, write } from "../../helpers/git.ts";
import { until } from "./setting.ts";

async function waiting(state, ...parties) {
  const queues = parties.map((party) => openSlotQueue(state, party));
  for (const queue of queues) {
    queue.wait();
    const now = Date.now();
    await until(() => Date.now() > now);
  }
  return queues;
}

const firsts = (...queues) => queues.map((queue) => queue.isFirst());

test("the processes of a project share a place, and go to the back together", async () => {
  const [a, b, secondA, c] = await waiting(tempDir(), "a", "b", "a", "c");
  assert.deepEqual(firsts(a, secondA, b, c), [true, true, false, false]);
  secondA.served();
  a.wait();
  assert.deepEqual(firsts(a, b, c), [false, true, false]);
  b.served();
  assert.deepEqual(firsts(a, b, c), [false, false, true]);
});

test("between two calls, a project holds nobody up and keeps its place", async () => {
  const state = tempDir();
  const [a, b] = await waiting(state, "a", "b");
  a.stepAside();
  assert.deepEqual([a.isWaiting(), b.isFirst()], [false, true]);
  const [nextCall] = await waiting(state, "a");
  assert.deepEqual(firsts(nextCall, b), [true, false]);
});

test("a killed waiter, a clock that was set back and a damaged file hold nobody up", async () => {
  for (const shift of [-20_000, 3600_000]) {
    const state = tempDir();
    await waiting(state, "a");
    const [directory, time] = [join(state, "runs/waiting"), new Date(Date.now() + shift)];
    fs.utimesSync(join(directory, fs.readdirSync(directory)[0]), time, time);
    write(directory, "damaged", "{");
    assert.ok(openSlotQueue(state, "b").isFirst());
  }
});

import assert from "node:assert/strict";
import fs from "node:fs";
import { test } from "node:test";
import { systemClock } from "../../../src/platform/clock.ts";
import { project } from "./project.ts";
import { openRunner } from "./setting.ts";

const MINUTE_MS = 60_000;

/** Waits for a run on a simulated clock, from the age `fromMs` to `toMs`. Returns how often its record was read. */
async function readsWhileWaiting(runner, run, fromMs, toMs) {
  const [clock, { readFileSync }] = [{ ...systemClock }, fs];
  const stop = new AbortController();
  let [age, reads] = [fromMs, 0];
  systemClock.wall = () => run.startedAt + age;
  systemClock.sleep = (ms) => {
    age += ms;
    if (age >= toMs) stop.abort();
    return Promise.resolve();
  };
  fs.readFileSync = (path, ...rest) => {
    if (String(path).endsWith(`${run.id}.json`)) reads++;
    return readFileSync(path, ...rest);
  };
  try {
    await runner.untilEnd([run.id], stop.signal);
  } finally {
    Object.assign(systemClock, clock);
    fs.readFileSync = readFileSync;
  }
  return reads;
}

test("a waiter reads a run's record less often as the run gets older, unless it waits for a slot", async () => {
  const { machine, base, candidate, marks } = project();
  const lander = await openRunner({ ...machine, detach: true });
  const command = `until test -e ${marks}/go; do sleep 0.05; done`;
  const id = await lander.start(await lander.request(base, [candidate()], command));
  const { runner } = await openRunner(machine);
  const run = runner.list().find((one) => one.id === id);
  const assertReads = async (fromMs, toMs, least, most) => {
    const reads = await readsWhileWaiting(runner, run, fromMs, toMs);
    assert.ok(reads >= least && reads <= most, `${reads} reads from ${fromMs} to ${toMs} ms`);
  };
  try {
    await assertReads(0, 5000, 50, 55);
    await assertReads(0, 5 * MINUTE_MS, 300, 600);
    await assertReads(60 * MINUTE_MS, 61 * MINUTE_MS, 60, 65);
    runner.setWaiting(true);
    await assertReads(60 * MINUTE_MS, 60 * MINUTE_MS + 5000, 50, 110);
  } finally {
    runner.setWaiting(false);
    fs.writeFileSync(`${marks}/go`, "");
  }
  assert.equal((await lander.finish(id)).outcome.kind, "verdict");
});

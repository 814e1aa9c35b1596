/** `status` gives tickets the lander's states, from the runs in the lanes. */
import assert from "node:assert/strict";
import { test } from "node:test";
// `statusOf` loads these on demand, which simulated time would not wait for.
import "../../../../src/landing/reports/train-report.ts";
import "../../../../src/landing/reports/unconfirmed.ts";
import { statusOf } from "../../../../src/landing/reports/documents/status.ts";
import { ticketsAt } from "../../../../src/landing/reports/liveness.ts";
import { createFleet } from "./fleet.ts";
import { RUN_MS } from "./machine.ts";

async function queued(files) {
  const fleet = createFleet(1, { parallel: 2, batch: 8, retries: 1 });
  for (const file of files) await fleet.run(fleet.submit("other", file));
  async function status(options) {
    const { queue, snapshot } = await fleet.open("reader");
    const config = async () => ({ batch: 8, parallel: 2, retries: 1, error: null });
    const contains = async () => true;
    return statusOf(queue, snapshot, { limit: 9, submissions: [], contains, config, ...options });
  }
  return { ...fleet, status: (options) => fleet.run(status(options)) };
}
const stages = ({ tickets }) => tickets.map(({ stage, waitsFor }) => `${stage}: ${waitsFor}`);

test("a failed batch makes no ticket a suspect", async () => {
  const fleet = await queued(["good", "bad"]);
  await fleet.run(fleet.wait("a", fleet.machine("a"), 1, { timeout: 1.5 * RUN_MS }));
  assert.deepEqual(stages(await fleet.status()), [
    "running: its checks on a",
    "waiting: the tickets ahead",
  ]);
});

test("a ticket that has failed alone waits for its retry", async () => {
  const fleet = await queued(["bad"]);
  await fleet.run(fleet.wait("a", fleet.machine("a"), 0, { timeout: 2 * RUN_MS }));
  assert.deepEqual(stages(await fleet.status()), ["suspect: a retry on a"]);
});

test("a ticket behind an unsettled failure has no estimate", async () => {
  for (const [file, isEstimated] of [["good", true], ["bad", false]]) {
    const fleet = await queued(["first"]);
    const machine = fleet.machine("a");
    await fleet.run(fleet.land("a", machine));
    await fleet.run(fleet.submit("other", file));
    const timeout = (isEstimated ? 0.5 : 2) * RUN_MS;
    await fleet.run(fleet.wait("a", machine, 1, { timeout }));
    await fleet.run(fleet.submit("other", "last"));
    const { typicalDurationMs, tickets } = await fleet.status();
    assert.ok(typicalDurationMs > 0);
    assert.deepEqual(tickets.map((one) => one.estimatedWaitMs !== null), [
      isEstimated,
      isEstimated,
    ]);
  }
});

test("without the settings, no estimate guesses the size of a batch", async () => {
  const fleet = await queued(["first"]);
  const machine = fleet.machine("a");
  await fleet.run(fleet.land("a", machine));
  await fleet.run(fleet.submit("other", "running"));
  await fleet.run(fleet.wait("a", machine, 1, { timeout: RUN_MS / 2 }));
  for (const file of ["one", "two", "three"]) await fleet.run(fleet.submit("other", file));
  async function rounds(options) {
    const { typicalDurationMs, tickets } = await fleet.status(options);
    return tickets.map(({ estimatedWaitMs: ms }) => ms && ms / typicalDurationMs);
  }
  assert.deepEqual(await rounds({}), [1, 2, 2, 2]);
  assert.deepEqual(await rounds({ config: undefined }), [1, 2, null, null]);
});

test("a machine that runs checks counts as the lock's holder until its claim expires", async () => {
  const fleet = await queued(["one", "two"]);
  assert.equal((await fleet.status()).lock?.holder ?? null, null);
  await fleet.run(fleet.wait("a", fleet.machine("a"), 1, { timeout: RUN_MS / 2 }));
  const status = await fleet.status();
  const { holder, claim, at, expiresAt } = status.lock;
  assert.deepEqual([holder, claim, expiresAt], ["a", true, status.runs[0].expiresAt]);
  const stageAt = (now) => ticketsAt(status, now)[0].stage;
  assert.deepEqual([stageAt(at), stageAt(expiresAt + 1)], ["running", "waiting"]);
});

test("an unfit machine is named", async () => {
  const fleet = await queued(["good"]);
  await fleet.run(fleet.land("a", fleet.machine("a", { fault: "stray" })));
  const status = await fleet.status();
  assert.deepEqual(stages(status), ["waiting: a machine other than a"]);
  assert.deepEqual(status.unfit, [
    { machine: "a", ticket: 0, why: "required fails on a even without the ticket" },
  ]);
});

test("a run that has finished here replaces its claim", async () => {
  const fleet = await queued(["good"]);
  const machine = fleet.machine("a");
  await fleet.run(fleet.wait("a", machine, 0, { timeout: RUN_MS / 2 }));
  await fleet.run(fleet.world.clock("test").sleep(RUN_MS));
  const [{ outcome, ...run }] = machine.runs;
  const status = await fleet.status({
    localFacts: [{ ...run, at: outcome.endedAt, verdict: outcome, local: { report: "" } }],
    endedRuns: [{ ...run, ...run.subject }],
  });
  assert.deepEqual([stages(status), status.runs, status.processing], [["passed: a lander"], [], 0]);
  assert.equal(status.lock?.holder ?? null, null);
  assert.deepEqual(status.finishedRuns.map(({ last, passed }) => [last, passed]), [[0, true]]);
});

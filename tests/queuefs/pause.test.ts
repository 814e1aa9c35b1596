/** A job can pause its worker without using an attempt. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { PauseRequest, startWorker } from "../../mod.ts";
import { commandHandler } from "../../src/queuefs/command-handler.ts";
import { createPause } from "../../src/queuefs/worker/pause.ts";
import { tempDir } from "../helpers/git.ts";
import { places, queueCommand } from "./helpers/places.ts";

const open = places();
const STRICT = { maxAttempts: 1, maxFailures: 1, idleMs: 20, untilEmpty: true };

for (const kind of ["memory", "store", "sqlite", "redis"]) {
  test(`${kind}: a paused worker tries one job, and then runs the rest`, async () => {
    const { backend, put } = await open(kind);
    for (const id of "abc") await put(id);
    const events = [];
    let calls = 0;
    async function handler() {
      if (++calls <= 2) throw new PauseRequest("no quota");
    }
    // A pause needs nothing that a backend for an earlier release lacks.
    const worker = startWorker({ ...backend, storesDelays: undefined }, "q", handler, {
      ...STRICT,
      concurrency: 2,
      onEvent({ type, id, attempt }) {
        if (type === "started") events.push(id + attempt);
        if (type === "paused" || type === "resumed") events.push(type);
      },
    });
    await worker.done;
    assert.deepEqual(events, ["a1", "b1", "paused", "a1", "resumed", "b1", "c1"]);
    assert.deepEqual([worker.metrics.processed, worker.metrics.error_count], [3, 0]);
  });
}

test("a job that fails ends the pause too", async () => {
  const { backend, put } = await open("memory");
  await put("a");
  const events = [];
  const errors = [new PauseRequest("no quota"), new Error("bad input")];
  const worker = startWorker(backend, "q", () => Promise.reject(errors.shift()), {
    ...STRICT,
    maxFailures: 2,
    onEvent: ({ type }) => events.push(type),
  });
  await worker.done;
  assert.deepEqual(events.filter((type) => /paused|resumed/.test(type)), ["paused", "resumed"]);
});

test("the interval doubles up to five minutes, and earlier jobs do not change it", () => {
  let now = 0;
  const intervals = [];
  const pause = createPause(({ afterMs }) => intervals.push(afterMs / 1000), () => now);
  const [first, second, third] = [..."abc"].map(pause.start);
  first.requestedPause("");
  second.requestedPause("");
  third.finished();
  while (intervals.length < 11) {
    now += intervals.at(-1) * 1000 - 1;
    assert.equal(pause.allowance(), 0);
    now++;
    assert.equal(pause.allowance(), 1);
    const job = pause.start("a");
    assert.equal(pause.allowance(), 0);
    job.requestedPause("");
  }
  assert.deepEqual(intervals, [1, 2, 4, 8, 16, 32, 64, 128, 256, 300, 300]);
  pause.start("a").finished();
  assert.equal(pause.allowance(), Infinity);
});

test("a program pauses its worker with the chosen status", async () => {
  const { url, put } = await open("sqlite");
  await put("a");
  const flags = ["--until-empty", "--max-attempts=1", "--max-failures=1", "--pause-status=75"];
  const job = ["sh", "-c", `! mkdir ${tempDir()}/once 2>/dev/null || exit 75`];
  const { status, stderr } = queueCommand(url, "work", "q", ...flags, "--", ...job);
  assert.equal(status, 0);
  assert.match(stderr, /a: exit status 75; .* paused.*resumed.*1 done, 0 retried, 0 failed/s);
});

test("an impossible or ambiguous status is refused", () => {
  for (const options of [{ pauseStatus: 256 }, { pauseStatus: 7, failStatus: 7 }]) {
    assert.throws(() => commandHandler("q", ["true"], options), { code: "usage" });
  }
});

/** One worker on several queues. The conformance suite has the rules that depend on the backend. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { describe, test } from "node:test";
import { openBackend, PauseRequest, startWorker } from "../../mod.ts";
import { openOrigin } from "../../src/git/transport/origin.ts";
import { systemClock } from "../../src/platform/clock.ts";
import { originBackend } from "../../src/queuefs/backends/origin/backend.ts";
import { shellWord } from "../../src/platform/process/shell-word.ts";
import { CLI_ARGUMENTS, CLI_PROGRAM } from "../helpers/cli.ts";
import { git, tempDir } from "../helpers/git.ts";
import { priorityConformance, threeQueues } from "./helpers/priorities.ts";
import { bytes } from "./helpers/redis.ts";
import { withSimulatedTime } from "./helpers/simulated-time.ts";

const memory = () => openBackend("memory:");

describe("a wrapper that has only the released methods", () => {
  let backend;
  test("sees every step", async () => {
    const inner = await memory();
    let steps = 0;
    backend = {
      ...inner,
      settleAndDequeue(...args) {
        steps++;
        return inner.settleAndDequeue(...args);
      },
    };
    await (await threeQueues(backend, "l1")).start().done;
    assert.equal(steps, 6);
  });
  priorityConformance(() => backend);
});

test("a backend that stores no delays runs the other queues during a backoff", async () => {
  const { start, order } = await threeQueues(
    { ...await memory(), storesDelays: false },
    "l1",
    "h1",
  );
  const worker = start(async (job) => {
    if (job === "h1") throw new Error("later");
    void worker.stop();
  }, { backoff: { baseMs: 3_600_000, maxMs: 3_600_000 } });
  await worker.done;
  assert.equal(order(), "h1 l1");
});

for (
  const [maxStreak, jobs] of [
    [undefined, "h1 h2 h3 n1 n2 l1"],
    [1, "h1 n1 h2 l1 h3 n2 l2"],
    [2, "n1 n2 l1 n3 n4 l2 l3"],
    [2, "h1 h2 l1 h3 h4 l2 h5 h6 h7"],
    [3, "h1 n1 n2 l1 n3 l2"],
  ] as const
) {
  test(`with maxStreak ${maxStreak}, the order is ${jobs}`, async () => {
    for (const concurrency of [1, 5]) {
      const { start, order } = await threeQueues(await memory(), ...jobs.split(" ").sort());
      await start(undefined, { maxStreak, concurrency }).done;
      assert.equal(order(), jobs);
    }
  });
}

test("a streak ends when the queues run empty", async () => {
  const backend = await memory();
  const { put, start, order } = await threeQueues(backend, "h1", "h2");
  let refilled;
  await start(undefined, {
    maxStreak: 2,
    onEvent({ type, id }) {
      if (type === "acked" && id === "2") refilled = Promise.all([put("l1"), put("h3")]);
    },
  }).done;
  await refilled;
  assert.equal(order(), "h1 h2 h3 l1");
});

test("failures in all queues count together, even under one id", async () => {
  const { start, order } = await threeQueues(await memory(), "h1", "n1", "l1");
  const worker = start(() => Promise.reject(new Error("no")), { maxFailures: 2, maxAttempts: 1 });
  await assert.rejects(worker.done, { code: "too-many-failures", details: { ids: ["1", "1"] } });
  assert.equal(order(), "h1 n1");
});

test("a pause holds all the queues", async () => {
  const { queues, put, start } = await threeQueues(await memory(), "n1", "l1");
  const events: string[] = [];
  await start(async (job) => {
    if (job !== "n1" || events.includes("paused 1")) return;
    await put("h1");
    throw new PauseRequest("limit");
  }, { onEvent: ({ type, queue }) => events.push(`${type} ${queues.indexOf(queue)}`) }).done;
  assert.equal(
    events.filter((event) => !event.startsWith("acked")).join(", "),
    "started 1, paused 1, released 1, started 0, resumed 0, started 1, started 2",
  );
});

test("a worker with one name reports no queue", async () => {
  const backend = await memory();
  await backend.create("q");
  await backend.enqueue("q", [{ id: "a", data: bytes("a") }]);
  const seen: unknown[] = [];
  const worker = startWorker(backend, "q", (_, context) => void seen.push(Object.keys(context)), {
    untilEmpty: true,
    onEvent: (event) => seen.push(event),
  });
  await worker.done;
  assert.deepEqual(seen, [
    { type: "started", id: "a", attempt: 1 },
    ["signal", "stopping", "renew", "permit", "attempt"],
    { type: "acked", id: "a" },
  ]);
  assert.deepEqual(Object.keys(worker), ["owner", "metrics", "held", "done", "drain", "stop"]);
});

test("a worker creates its queues, and refuses a bad list or streak", async () => {
  const backend = await memory();
  for (const queues of [[], ["a", "a"], ["a", ""], ["a", "b c"], ["a", 1]]) {
    assert.throws(() => startWorker(backend, queues, () => {}), { code: "usage" });
  }
  assert.throws(() => startWorker(backend, ["a"], () => {}, { maxStreak: 0 }), { code: "usage" });
  assert.throws(() => startWorker(backend, "a,b", () => {}), { code: "queue-name-invalid" });
  await startWorker(backend, ["a", "b"], () => {}, { untilEmpty: true }).done;
  assert.deepEqual(await backend.list(), ["a", "b"]);
});

test("an idle worker on the origin makes as many requests for three queues as for one", async () => {
  const directory = tempDir();
  git(directory, "init", "--bare");
  const origin = await openOrigin(directory);
  const queues = ["high", "normal", "low"];
  const other = originBackend(origin);
  for (const queue of queues) await other.create(queue);
  // Neither a delayed job nor another worker's job may cost a request.
  for (const queue of queues) {
    await other.enqueue(queue, [{ data: bytes("a") }, { data: bytes("b"), delayMs: 3_600_000 }]);
    await other.dequeue(queue, { owner: "other", leaseMs: 3_600_000 });
  }
  const requestsIn = (names: string | string[], untilEmpty: boolean) =>
    withSimulatedTime(async (time) => {
      const requests = { refs: 0, readCommits: 0, push: 0 };
      const counting = Object.keys(requests).map((method) => [method, (...args) => {
        requests[method]++;
        return time.real(() => origin[method](...args));
      }]);
      const backend = originBackend({ ...origin, ...Object.fromEntries(counting) });
      const worker = startWorker(backend, names, () => {}, { untilEmpty });
      await systemClock.sleep(305_000);
      await worker.stop();
      return requests;
    });
  for (const untilEmpty of [false, true]) {
    const one = await requestsIn("low", untilEmpty);
    assert.ok(one.refs > 20 && one.push === 0, JSON.stringify(one));
    assert.deepEqual(await requestsIn(queues, untilEmpty), one);
  }
});

/** Returns a function that runs shell commands in a new directory, which has the queues high and low. */
function shell() {
  const cwd = tempDir();
  const agentq = [CLI_PROGRAM, ...CLI_ARGUMENTS].map(shellWord).join(" ");
  const env = { ...process.env, AGENTQ_BACKEND: `sqlite:${cwd}/q.db`, AGENTQ_STATE: tempDir() };
  const run = (script: string, status = 0): string => {
    const text = `exec 2>&1; agentq() { ${agentq} "$@"; }; ${script}`;
    const result = spawnSync("sh", ["-c", text], { cwd, env, encoding: "utf8" });
    assert.equal(result.status, status, result.stdout);
    return result.stdout;
  };
  run("agentq queue create high; agentq queue create low");
  return { cwd, run };
}

test("the command keeps logs, counters and dead letters for each queue", () => {
  const { cwd, run } = shell();
  run("seq 2 | agentq queue enqueue high --lines; agentq queue enqueue low bad --id a");
  assert.match(run("agentq queue wait high,low --timeout 0", 3), /high: 2 pending.*low: 1 pending/);
  const lines = run(
    `agentq queue work high,low --max-streak 1 --until-empty --max-attempts 1 --log-dir logs --json \\
      -- sh -c 'echo $AGENTQ_QUEUE >>order; test $(cat) != bad' 2>errors`,
    1,
  );
  const counts = (text: string) =>
    text.trim().split("\n").map((line) => JSON.parse(line))
      .map(({ queue, processed, failed_count }) => `${queue} ${processed} ${failed_count}`);
  assert.deepEqual(counts(lines), ["high 2 0", "low 0 1"]);
  assert.deepEqual(counts(run("agentq queue metrics")), counts(lines));
  assert.equal(run("cat order"), "high\nlow\nhigh\n");
  assert.match(run("cat errors"), /a in low: moved to the dead letters/);
  assert.deepEqual(["high", "low"].map((q) => readdirSync(join(cwd, "logs", q)).length), [3, 2]);
  assert.match(run("cat logs/low/.gitignore"), /^\/\*\.log$/m);
  assert.match(run("agentq queue wait high,low --fail-on-dead-letters", 1), /low is complete, but/);
  assert.match(run("agentq queue work high,high -- true", 64), /"high" is named twice/);
  assert.match(run("agentq queue wait high,", 64), /"" is not a queue name/);
  assert.match(run("agentq queue work high,new -- true", 2), /`agentq queue create new`/);
});

test("the manual's command raises a job, and keeps it if the other queue is missing", () => {
  const page = readFileSync(join(import.meta.dirname, "../../docs/reference/queues.md"), "utf8");
  const [raise] = /^agentq queue enqueue high .*/m.exec(page);
  const { run } = shell();
  run("agentq queue enqueue low 'resize b.png' --id b; agentq queue rm high");
  run(raise, 2);
  run(`agentq queue create high && ${raise}`);
  assert.equal(
    run("agentq queue peek high; agentq queue peek low"),
    '{"id":"b","data":"resize b.png"}\n{}\n',
  );
});

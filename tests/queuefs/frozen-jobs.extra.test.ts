/** A job's program does not run while another worker could take its message. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { AgentqError } from "../../src/errors.ts";
import { statFields } from "../../src/platform/process/process-table.ts";
import { commandHandler } from "../../src/queuefs/command-handler.ts";
import { startWorker } from "../../src/queuefs/worker.ts";
import { CLI_ARGUMENTS, CLI_PROGRAM } from "../helpers/cli.ts";
import { tempDir } from "../helpers/git.ts";
import { places } from "./helpers/places.ts";
import { until } from "./helpers/redis.ts";

const open = places();

/** A job that waits for a gate, in the further process group that timeout(1) makes. */
function gatedJob() {
  const cwd = tempDir();
  const script =
    "trap 'touch trapped' TERM; echo $PPID >>pids; until [ -e gate ]; do sleep 0.05; done";
  writeFileSync(join(cwd, "job.sh"), script);
  const has = (name) => existsSync(join(cwd, name));
  const pids = () => has("pids") ? readFileSync(join(cwd, "pids"), "utf8").match(/\d+/g) ?? [] : [];
  const state = () => statFields(`/proc/${pids()[0]}/stat`)[0] ?? "Z";
  return {
    cwd,
    argv: ["sh", "-c", "timeout 60 sh job.sh; exit"],
    has,
    pids,
    begun: () => until(() => pids().length > 0),
    frozen: () => until(() => state() === "T"),
    gone: () => until(() => state() === "Z"),
    finish: () => writeFileSync(join(cwd, "gate"), ""),
  };
}

async function suspendedWorker(t) {
  const { url, backend, put } = await open("sqlite");
  await put("a");
  const job = gatedJob();
  const words = ["queue", "work", "q", "--lease", "1", "--until-empty", "--backend", url];
  const worker = spawn(CLI_PROGRAM, [...CLI_ARGUMENTS, ...words, "--", ...job.argv], {
    cwd: job.cwd,
    env: { ...process.env, AGENTQ_STATE: tempDir() },
    stdio: "ignore",
  });
  t.after(() => worker.kill("SIGKILL"));
  await job.begun();
  worker.kill("SIGSTOP");
  await job.frozen();
  return { backend, job, worker };
}

test("the job of a suspended worker is frozen, and goes on with its worker", async (t) => {
  const { job, worker } = await suspendedWorker(t);
  job.finish();
  worker.kill("SIGCONT");
  assert.deepEqual(await once(worker, "exit"), [0, null]);
  assert.equal(job.pids().length, 1);
});

test("a frozen job ends when its worker is killed", async (t) => {
  const { job, worker } = await suspendedWorker(t);
  worker.kill("SIGKILL");
  await job.gone();
});

/** A worker in this process, whose renewals fail with the code in `link.fault`. */
async function cutOffWorker(options = {}) {
  const { backend, put } = await open("sqlite");
  await put("a");
  const job = gatedJob();
  const link = { fault: null, events: [] };
  const renew = (...args) =>
    link.fault ? Promise.reject(new AgentqError(link.fault, "no")) : backend.renew(...args);
  const handler = commandHandler("q", job.argv, { cwd: job.cwd, ...options });
  const worker = startWorker({ ...backend, renew, recover: async () => [] }, "q", handler, {
    leaseMs: 1000,
    untilEmpty: true,
    maxAttempts: 1,
    onEvent: ({ type }) => link.events.push(type),
  });
  await job.begun();
  link.fault = "backend-unreachable";
  await job.frozen();
  return { backend, job, link, worker };
}

test("a job goes on after a renewal, and its time limit has waited too", async () => {
  const { job, link, worker } = await cutOffWorker({ timeoutMs: 3000 });
  await setTimeout(2500);
  job.finish();
  link.fault = null;
  await worker.done;
  assert.deepEqual([worker.metrics.processed, job.pids().length], [1, 1]);
  assert.deepEqual(link.events.filter((type) => type === "frozen"), ["frozen"]);
});

test("a lease grows to outlast the calls of a slow backend, so its job is not frozen", async () => {
  const { backend, put } = await open("sqlite");
  await put("a");
  const job = gatedJob();
  const slowly = (call) => (...args) => setTimeout(1000).then(() => call(...args));
  const lengths = [];
  const slow = {
    ...backend,
    pace: { leaseMs: 1000, pollMs: 100 },
    settleAndDequeue: slowly(backend.settleAndDequeue),
    renew: slowly((...args) => {
      if (lengths.push(args[2]) === 4) job.finish();
      return backend.renew(...args);
    }),
  };
  const events = [];
  const handler = commandHandler("q", job.argv, { cwd: job.cwd });
  const onEvent = ({ type }) => events.push(type);
  await startWorker(slow, "q", handler, { untilEmpty: true, onEvent }).done;
  assert.deepEqual(events, ["started", "acked"]);
  assert.ok(lengths.every((ms) => ms > 3000), String(lengths));
});

test("a frozen job whose message has gone takes no further step", async () => {
  const { backend, job, link, worker } = await cutOffWorker();
  await backend.clear("q");
  link.fault = null;
  await worker.done;
  await job.gone();
  assert.equal(job.has("trapped"), false);
});

test("a frozen job can release the lock for which its renewal waits", async () => {
  const { job, link, worker } = await cutOffWorker();
  job.finish();
  link.fault = "backend-busy";
  await worker.done;
  assert.equal(worker.metrics.processed, 1);
});

/** A worker that nobody watches stops when it is broken, keeps logs, and reports dead letters. */
import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { startWorker } from "../../mod.ts";
import { commandHandler } from "../../src/queuefs/command-handler.ts";
import { assertNoDeadLetters } from "../../src/queuefs/completion.ts";
import { CLI_ARGUMENTS, CLI_PROGRAM } from "../helpers/cli.ts";
import { tempDir } from "../helpers/git.ts";
import { places, queueCommand } from "./helpers/places.ts";

const open = places();
const OPTIONS = { maxAttempts: 1, backoff: { baseMs: 1, maxMs: 1 }, idleMs: 5, untilEmpty: true };
const PROGRAM = ["sh", "-c", 'printf "attempt $AGENTQ_ATTEMPT" >&2; exit "$(cat)"'];

async function queueWith(kind, ...ids) {
  const place = await open(kind);
  for (const id of ids) await place.put(id);
  return place;
}

function failBad({ id }) {
  if (id.startsWith("bad")) throw new Error("no quota");
}

const logsIn = (directory) =>
  readdirSync(join(directory, "q")).filter((name) => name !== ".gitignore").sort().map((name) => [
    name.replace(/\d{8}T\d{9}Z/, "TIME"),
    readFileSync(join(directory, "q", name), "utf8"),
  ]);

for (const kind of ["memory", "store", "sqlite", "redis"]) {
  test(`${kind}: a worker stops after failures in a row, and leaves the rest`, async () => {
    const { backend } = await queueWith(kind, "bad1", "good", "bad2", "bad3", "bad4");
    await assertNoDeadLetters(backend, "q");
    await assert.rejects(startWorker(backend, "q", failBad, { ...OPTIONS, maxFailures: 2 }).done, {
      code: "too-many-failures",
      details: { ids: ["bad2", "bad3"] },
    });
    const { pending, processing } = await backend.status("q");
    assert.deepEqual([pending, processing], [1, 0]);
    await assert.rejects(assertNoDeadLetters(backend, "q"), { code: "dead-letters" });
  });

  test(`${kind}: without options, the first retry is seconds away`, async () => {
    const { backend } = await queueWith(kind, "bad");
    let afterMs;
    const worker = startWorker(backend, "q", failBad, {
      onEvent(event) {
        if (event.type !== "requeued") return;
        afterMs = event.afterMs;
        worker.stop();
      },
    });
    await worker.done;
    assert.ok(afterMs >= 2500 && afterMs <= 5000, `${afterMs}`);
  });
}

test("one job that fails again and again does not stop the worker", async () => {
  const { backend } = await queueWith("memory", "bad");
  await startWorker(backend, "q", failBad, { ...OPTIONS, maxAttempts: 4, maxFailures: 2 }).done;
  for (const maxFailures of [0, 1.5, "many"]) {
    assert.throws(() => startWorker(backend, "q", failBad, { maxFailures }), { code: "usage" });
  }
});

test("each attempt has its own log, also after a dead letter is retried", async () => {
  const { backend } = await queueWith("memory", "0", "3");
  const logDir = join(tempDir(), "new");
  const handler = commandHandler("q", PROGRAM, { logDir });
  await startWorker(backend, "q", handler, { ...OPTIONS, maxAttempts: 2 }).done;
  await backend.failed.retry("q", ["3"]);
  await startWorker(backend, "q", handler, OPTIONS).done;
  assert.deepEqual(logsIn(logDir), [
    ["0.TIME.1.log", "attempt 1\nagentq: exit status 0\n"],
    ["3.TIME.1.log", "attempt 1\nagentq: exit status 3\n"],
    ["3.TIME.2.log", "attempt 2\nagentq: exit status 3\n"],
    ["3.TIME.1.log", "attempt 1\nagentq: exit status 3\n"],
  ]);
});

test("the log of a stopped job says so", async () => {
  const { backend } = await queueWith("memory", "a");
  const options = { logDir: tempDir(), onOutput: () => void worker.stop(0) };
  const handler = commandHandler("q", ["sh", "-c", "echo begun; exec sleep 60"], options);
  const worker = startWorker(backend, "q", handler, OPTIONS);
  await worker.done;
  assert.equal(logsIn(options.logDir)[0][1], "begun\nagentq: the worker was stopped\n");
});

test("a log that cannot be created costs no attempt", async () => {
  const { backend } = await queueWith("memory", "0");
  const logDir = join(tempDir(), "logs");
  const handler = commandHandler("q", PROGRAM, { logDir });
  rmSync(logDir, { recursive: true });
  writeFileSync(logDir, "");
  assert.throws(() => commandHandler("q", PROGRAM, { logDir }), { code: "io-error" });
  await assert.rejects(startWorker(backend, "q", handler, OPTIONS).done, /create the log/);
  await startWorker(backend, "q", failBad, OPTIONS).done;
  await assertNoDeadLetters(backend, "q");
});

test("the commands tell a broken worker from dead letters by their exit codes", async () => {
  const { url } = await queueWith("sqlite", "3", "0");
  const env = { ...process.env, AGENTQ_BACKEND: url, AGENTQ_STATE: tempDir() };
  const run = (...args) =>
    spawnSync(CLI_PROGRAM, [...CLI_ARGUMENTS, "queue", ...args], { env }).status;
  const work = (...flags) => run("work", "q", "--max-attempts=1", ...flags, "--", ...PROGRAM);
  const logDir = tempDir();
  assert.equal(work("--fail-on-dead-letters"), 64);
  assert.equal(work("--max-failures=1", `--log-dir=${logDir}`), 2);
  assert.equal(logsIn(logDir).length, 1);
  assert.equal(work("--until-empty", "--fail-on-dead-letters"), 1);
  assert.equal(run("wait", "q", "--fail-on-dead-letters"), 1);
  assert.equal(run("wait", "q"), 0);
});

test("--until-empty fails for this worker's dead letters, and not for earlier ones", async () => {
  const { url, put } = await queueWith("sqlite", "3", "0");
  const work = (...flags) =>
    queueCommand(url, "work", "q", "--until-empty", "--max-attempts=1", ...flags, "--", ...PROGRAM);
  const { status, stderr } = work();
  assert.equal(status, 1);
  const [, hinted] = /`agentq queue (.*)`/.exec(stderr);
  assert.match(queueCommand(url, ...hinted.split(" ")).stdout, /exit status 3/);
  await put("4");
  const json = work("--json");
  assert.deepEqual([json.status, JSON.parse(json.stdout).failed_count], [1, 1]);
  await put("0");
  assert.equal(work().status, 0);
});

test("--until-empty succeeds if its dead letter has been retried and has succeeded", async () => {
  const { url } = await queueWith("sqlite", "a", "b");
  const fixed = join(tempDir(), "fixed");
  const script = `if [ $AGENTQ_MESSAGE_ID = a ]; then test -e ${fixed}
    else touch ${fixed}; until "$@"; do sleep 0.1; done; fi`;
  const retry = [
    CLI_PROGRAM,
    ...CLI_ARGUMENTS,
    "queue",
    "failed",
    "retry",
    "q",
    "a",
    "--backend",
    url,
  ];
  const { status, stderr } = queueCommand(
    url,
    "work",
    "q",
    "--until-empty",
    "--max-attempts=1",
    "--",
    "sh",
    "-c",
    script,
    "sh",
    ...retry,
  );
  assert.match(stderr, /2 done, 0 retried, 1 failed/);
  assert.equal(status, 0);
});

test("queue work waits seconds for its first retry", async () => {
  const { url } = await queueWith("sqlite", "3");
  const words = ["queue", "work", "q", "--backend", url, "--", "false"];
  const env = { ...process.env, AGENTQ_STATE: tempDir() };
  const worker = spawn(CLI_PROGRAM, [...CLI_ARGUMENTS, ...words], { env });
  const [line] = await once(worker.stderr, "data");
  worker.kill();
  await once(worker, "exit");
  assert.match(String(line), /retrying in [345]s\n/);
});

/** A credential helper that never answers. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { run } from "../../../src/git/transport/http/credential-programs.ts";
import { whenWaiting } from "../../../src/platform/waiting.ts";
import { tempDir } from "../../helpers/git.ts";

const STUCK = ["-c", "(while echo; do sleep 0.1; done); echo password=late"];
const context = { env: { PATH: process.env.PATH }, base: "/" };

test("a stuck credential helper times out even if its child keeps the pipe open", async () => {
  assert.equal(await run("sh", STUCK, "", context, 200), null);
});

test("aborting a credential helper also kills its children", { timeout: 60_000 }, async () => {
  const file = join(tempDir(), "pid");
  const stop = new AbortController();
  const script = `sh -c 'echo $$ > "$0.new"; mv "$0.new" "$0"; exec sleep 100' "$0"; :`;
  const answer = run("sh", ["-c", script, file], "", { ...context, signal: stop.signal });
  while (!existsSync(file)) await pause(20);
  stop.abort();
  assert.equal(await answer, null);
  const pid = readFileSync(file, "utf8").trim();
  // Nobody may be there to reap it.
  while (spawnSync("grep", ["-q", "^State:.[^Z]", `/proc/${pid}/status`]).status === 0) {
    await pause(20);
  }
});

test("a credential helper's output is used even if its child keeps the pipe open", async () => {
  const gate = join(tempDir(), "gate");
  const script = 'echo password=early; touch "$0"; while [ -e "$0" ]; do sleep 0.1; done &';
  try {
    assert.equal(await run("sh", ["-c", script, gate], "", context), "password=early\n");
  } finally {
    rmSync(gate);
  }
});

test("a silent helper has answered once it exits, even if its pipe never ends", async () => {
  const gate = join(tempDir(), "gate");
  const script = 'touch "$0"; while [ -e "$0" ]; do sleep 0.1; done &';
  try {
    assert.equal(await run("sh", ["-c", script, gate], "", context), "");
  } finally {
    rmSync(gate);
  }
});

test("the waiting notice names the credential helper", { timeout: 60_000 }, async () => {
  const stop = new AbortController();
  whenWaiting((what) => stop.abort(what));
  try {
    await run("sh", STUCK, "", { ...context, signal: stop.signal });
    assert.match(stop.signal.reason, /credential helper/);
  } finally {
    whenWaiting(null);
  }
});

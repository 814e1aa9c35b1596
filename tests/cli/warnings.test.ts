/** A child's "pipe" is a socket, which agentq writes from a thread. */
import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";

const CHILD = join(import.meta.dirname, "killed-after-warning.ts");

for (const method of ["warn", "remedy"]) {
  for (const mode of ["normal", "quiet"]) {
    test(`a kill right after ${method} does not lose its text (${mode})`, () => {
      const run = spawnSync(process.execPath, [CHILD, method, "1", mode], { encoding: "utf8" });
      assert.equal(run.signal, "SIGKILL");
      assert.match(run.stderr, /it is saved/);
    });
  }
}

test("a stalled reader does not hold up each warning", { timeout: 60_000 }, async () => {
  const reader = spawn("sleep", ["600"], { stdio: ["pipe", "ignore", "ignore"] });
  const child = spawn(process.execPath, [CHILD, "warn", "5000"], {
    stdio: ["ignore", "ignore", reader.stdin],
  });
  try {
    assert.deepEqual(await once(child, "exit"), [null, "SIGKILL"]);
  } finally {
    reader.kill();
  }
});

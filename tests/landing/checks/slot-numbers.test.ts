import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { symlinkSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { takeSlotNumber } from "../../../src/landing/checks/runs/slot-numbers.ts";
import { tempDir } from "../../helpers/git.ts";

function lowestFree(state) {
  const slot = takeSlotNumber(state);
  slot.release();
  return slot.env.AGENTQ_SLOT;
}

test("the lowest free number is taken, and each state directory counts by itself", () => {
  const state = tempDir();
  const slots = [1, 2, 3].map(() => takeSlotNumber(state));
  assert.deepEqual(slots.map(({ env }) => env.AGENTQ_SLOT), ["1", "2", "3"]);
  assert.equal(lowestFree(tempDir()), "1");
  slots[1].release();
  assert.equal(lowestFree(state), "2");
  slots.forEach((slot) => slot.release());
  assert.equal(lowestFree(state), "1");
});

test("a process that is left keeps its number, by any path to the state directory", async () => {
  const [state, link] = [tempDir(), join(tempDir(), "link")];
  symlinkSync(state, link);
  const slot = takeSlotNumber(link);
  const left = spawn("sh", ["-c", "echo; read _"], { env: { ...process.env, ...slot.env } });
  await once(left.stdout, "data");
  slot.release();
  const meanwhile = lowestFree(state);
  left.stdin.end();
  await once(left, "close");
  assert.deepEqual([meanwhile, lowestFree(state)], ["2", "1"]);
});

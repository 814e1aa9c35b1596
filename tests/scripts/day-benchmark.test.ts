/** Tests the options of bench/day.ts. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import process from "node:process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

const DAY = fileURLToPath(new URL("../../bench/day.ts", import.meta.url));

test("--without stops at a name that is not a capability", () => {
  const args = [DAY, "--seeds", "1", "--layouts", "each", "--minutes", "1", "--without", "typo"];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  assert.deepEqual([status, stdout], [2, ""]);
  assert.match(stderr, /typo is not a capability/);
});

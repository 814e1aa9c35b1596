/** Which checkouts a run removes from its state directory. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { takeWorktreeLock } from "../../../src/git/worktree/worktree-lock.ts";
import { sweepState } from "../../../src/landing/checks/checkouts/checkouts.ts";
import { recordOwner } from "../../../src/landing/checks/checkouts/unused-checkouts.ts";
import { tempDir, write } from "../../helpers/git.ts";

/** Makes a checkout that was last used `days` ago, by the repository `owner`. */
function checkout(pool, days, { name = "verify", owner = undefined } = {}) {
  for (const file of [`${name}/.git`, `${name}/node_modules/x`, `${name}.beat`]) {
    write(pool, file, "");
  }
  if (owner) recordOwner(pool, owner);
  const time = new Date(Date.now() - days * 24 * 3600_000);
  for (const entry of [name, `${name}.beat`, ...owner ? ["owner.json"] : []]) {
    fs.utimesSync(join(pool, entry), time, time);
  }
  return join(pool, name);
}

test("each checkout is removed after 14 days without use, wherever it is", () => {
  const state = tempDir();
  const pools = [
    "clones/0123.git/agentq/worktrees",
    "checkouts/000000000000-aaaaaa",
    "checkouts/111111111111-aaaaaa-shared",
    "the-callers-own",
  ].map((path) => join(state, path));
  for (const pool of pools) {
    checkout(pool, 13);
    checkout(pool, 15, { name: "verify-2" });
  }
  sweepState(state, pools.at(-1));
  for (const pool of pools) {
    assert.deepEqual(fs.readdirSync(pool).sort(), ["verify", "verify.beat"]);
  }
});

test("of the pools that deleted clones shared, each origin's newest is kept for a day", () => {
  const state = tempDir();
  const [gone, alive] = [join(tempDir(), "gone"), tempDir()];
  const cases = [
    ["000000000000-aaaaaa-shared", 0.1, gone, true],
    ["111111111111-aaaaaa-shared", 0.2, gone, false],
    ["222222222222-aaaaaa-shared", 13, alive, true],
    ["333333333333-aaaaaa-shared", 15, alive, false],
    ["000000000000-bbbbbb-shared", 0.3, gone, true],
    ["000000000000-cccccc-shared", 1.1, gone, false],
    ["000000000000-dddddd", 0, gone, false],
    ["not-a-pool", 400, gone, true],
  ];
  for (const [name, days, owner] of cases) {
    checkout(join(state, "checkouts", name), days, { owner });
  }
  sweepState(state, tempDir());
  assert.deepEqual(
    fs.readdirSync(join(state, "checkouts")).sort(),
    cases.filter((row) => row[3]).map(([name]) => name).sort(),
  );
});

test("a checkout in use stays although its clone is gone", () => {
  const state = tempDir();
  const pool = join(state, "checkouts/000000000000-aaaaaa");
  const path = checkout(pool, 1, { owner: join(tempDir(), "gone") });
  const lock = takeWorktreeLock(pool, "verify");
  sweepState(state, tempDir());
  assert.ok(fs.existsSync(join(path, "node_modules/x")));
  lock.release();
  sweepState(state, tempDir());
  assert.equal(fs.existsSync(pool), false);
});

test("a removal that was interrupted is finished", () => {
  const pool = tempDir();
  const path = checkout(pool, 0, { name: "removed-0123456789abcdef" });
  sweepState(tempDir(), pool);
  assert.equal(fs.existsSync(path), false);
});

test("a checkout in use stays although the clock is 15 days ahead", () => {
  const state = tempDir();
  const pool = join(state, "checkouts/000000000000-aaaaaa");
  const ages = { living: 15, beating: 0, silent: 15 };
  fs.mkdirSync(pool, { recursive: true });
  const lock = takeWorktreeLock(pool, "living");
  for (const [name, days] of Object.entries(ages)) {
    const path = checkout(pool, days, { name });
    if (name !== "living") write(pool, `${name}.lock`, "an unknown owner");
    const { mtime } = fs.statSync(path);
    fs.lutimesSync(`${path}.lock`, mtime, mtime);
  }
  const now = Date.now;
  Date.now = () => now() + 15 * 24 * 3600_000;
  try {
    sweepState(state, tempDir());
  } finally {
    Date.now = now;
    lock.release();
  }
  const kept = Object.keys(ages).filter((name) => fs.existsSync(join(pool, name, "node_modules")));
  assert.deepEqual(kept, ["living", "beating"]);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { findEditsInParallel, runInWorker } from "../../src/git/worktree/edits-parallel.ts";
import { commit, makeRepo, tempDir, write } from "../helpers/git.ts";

const slow = { timeout: 240_000 };

test("every thread finds the same edits, and leaves out what it cannot read", slow, async () => {
  const expected = new Map([[], ["tracked"], ["untracked"]].map((paths) => {
    const repo = makeRepo();
    commit(repo, "First", { tracked: "old\n" });
    for (const path of paths) write(repo, path, "changed\n");
    return [repo, { paths, hasSubmodules: false }];
  }));
  const workTrees = [tempDir(), ...expected.keys()];
  assert.deepEqual(await findEditsInParallel(workTrees), expected);
  const next = new Int32Array(new SharedArrayBuffer(4));
  assert.deepEqual(new Map(await runInWorker({ workTrees, next })), expected);
});

/** The record of a clone's tasks. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { test } from "node:test";
import { openRepository } from "../../../../src/git/repository/repository.ts";
import { openTasks } from "../../../../src/landing/clone/tasks/store.ts";
import { commit, git, makeRepo, tempDir } from "../../../helpers/git.ts";

function setUp() {
  const dir = makeRepo();
  commit(dir, "Start", { file: "x\n" });
  const head = git(dir, "rev-parse", "HEAD");
  const task = (reason = null) => ({
    ...{ remote: "origin", url: "/origin", namespace: "refs/weave", branch: "main" },
    ...{ isDefault: true, title: "Task", flags: {}, worktree: null, parent: null, base: null },
    ...{ head, commits: [head], marks: [], tickets: [{ ticket: 0, candidate: head, reason }] },
  });
  return { dir, task, store: openTasks(openRepository(dir), null) };
}

test("worktrees share the names, and no name is used twice", async () => {
  const { dir, task, store } = setUp();
  const linked = `${tempDir()}/linked`;
  git(dir, "worktree", "add", "-q", linked);
  const other = openTasks(openRepository(linked), null);
  await Promise.all([store, other, store].map((one) => one.create(task())));
  writeFileSync(`${dir}/.git/agentq-tasks/t2.json`, "{ damaged");
  await store.remove("t3");
  await other.create(task());
  assert.deepEqual(store.list().map(({ name }) => name), ["t1", "t4"]);
});

test("old landed tasks are removed, and an open one stays with its ref", async () => {
  const { dir, task, store } = setUp();
  await store.create(task("merge refused"));
  for (let count = 1; count < 80; count++) await store.create(task("landed"));
  assert.deepEqual([store.list().length, store.list()[0].name], [65, "t1"]);
  assert.equal(
    git(dir, "for-each-ref", "--format=%(refname)", "refs/agentq-tasks"),
    "refs/agentq-tasks/t1",
  );
});

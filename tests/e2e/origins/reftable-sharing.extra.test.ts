/** agentq shares a stack of tables with git and with other worktrees, and may be killed at any write. */
import assert from "node:assert/strict";
import { execFile, execFileSync } from "node:child_process";
import { existsSync, lstatSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { updateRef } from "../../../src/git/refs/ref-update.ts";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { assertVerified, reftableRepo, tablesOf } from "../../git/reftable/helpers.ts";
import { git, gitEnv, tempDir, write } from "../../helpers/git.ts";
import { sampleUntil, size } from "../../helpers/size.ts";
import { makeAgent, runJson, start } from "../harness/agent.ts";
import { countCalls, killAtCall } from "../harness/faults.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";

const reftableAgent = (origin) => makeAgent(origin, { clone: ["--ref-format=reftable"] });

function worktreeOf(agent, name) {
  const dir = join(agent.dir, "..", name);
  git(agent.dir, "worktree", "add", "-q", "--relative-paths", "-b", name, dir);
  write(dir, name, `${name}\n`);
  return { ...agent, dir };
}

scenario("five worktrees submit while git commits and collects garbage", async () => {
  const origin = makeOrigin();
  const main = reftableAgent(origin);
  const names = ["w1", "w2", "w3", "w4", "w5"];
  const worktrees = names.map((name) => worktreeOf(main, name));
  git(main.dir, "switch", "-qc", "own");
  // By default, git gives up after 100 ms, also if another git has the lock.
  git(main.dir, "config", "reftable.lockTimeout", "30000");
  git(main.dir, "config", "maintenance.auto", "false");
  const runGit = (...args) => promisify(execFile)("git", args, { cwd: main.dir, env: gitEnv() });
  let [isDone, commits] = [false, 0];
  const neighbour = (async () => {
    for (; !isDone; await new Promise((resolve) => setTimeout(resolve, size(150, 0)))) {
      await runGit("commit", "-q", "--allow-empty", "-m", `own ${++commits}`);
      if (commits % 3 === 1) await runGit("gc", "-q");
    }
  })();
  const submits = Promise.all(
    worktrees.map((agent, i) => runJson(agent, ["submit", "-m", names[i], "--verify-cmd", "true"])),
  ).finally(() => isDone = true);
  const [results] = await Promise.all([submits, neighbour]);
  assert.deepEqual(results.map(({ outcome }) => outcome), names.map(() => "landed"));
  for (const [i, name] of names.entries()) {
    assert.equal(git(origin.dir, "show", `main:${name}`), name);
    assert.equal(git(main.dir, "show", `refs/heads/${name}:${name}`), name);
    assert.match(git(worktrees[i].dir, "reflog"), new RegExp(`commit: ${name}`));
  }
  assert.equal(git(main.dir, "rev-list", "--count", `${origin.initial}..own`), String(commits));
  assert.equal(git(main.dir, "reflog", "own").match(/commit: own/g).length, commits);
  assertVerified(main.dir);
});

scenario("a commit waits for git's lock, and leaves it alone", async () => {
  const agent = reftableAgent(makeOrigin());
  const lock = join(agent.dir, ".git/reftable/tables.list.lock");
  const before = git(agent.dir, "rev-parse", "HEAD");
  write(agent.dir, "a", "a\n");
  writeFileSync(lock, "");
  const log = join(tempDir(), "log");
  const wrapper = ["/usr/bin/strace", "-f", "-qq", "-o", log, "-e", "trace=symlink,symlinkat"];
  const running = start(agent, ["commit", "-m", "work"], { wrapper });
  const attempts = () => existsSync(log) ? readFileSync(log, "utf8").match(/EEXIST/g)?.length : 0;
  await until("several attempts at the lock", () => attempts() > 3);
  assert.ok(lstatSync(lock).isFile());
  assert.equal(git(agent.dir, "rev-parse", "HEAD"), before);
  rmSync(lock);
  assert.equal((await running.done).status, 0);
  assert.equal(git(agent.dir, "log", "-1", "--format=%s"), "work");
});

scenario("a table that git is merging stays, and one that a kill left is removed", () => {
  const { dir, commits, stack } = reftableRepo();
  const locked = tablesOf(stack).at(-1);
  const orphan = join(stack, "0x000000000001-0x000000000001-00000000.ref");
  for (const path of [join(stack, `${locked}.lock`), orphan]) writeFileSync(path, "");
  const repository = openRepository(dir);
  for (let i = 0; i < 20; i++) updateRef(repository, { ref: `refs/heads/b${i}`, new: commits[0] });
  assert.ok(tablesOf(stack).includes(locked));
  assert.deepEqual([join(stack, locked), orphan].map(existsSync), [true, false]);
});

scenario(
  "a commit that is killed at any write leaves its branch old or new, and git reads it",
  async () => {
    const main = reftableAgent(makeOrigin());
    const prepared = worktreeOf(main, "task");
    const before = git(prepared.dir, "rev-parse", "HEAD");
    function copy() {
      const root = tempDir();
      execFileSync("cp", ["-a", main.dir, prepared.dir, root]);
      return { ...prepared, dir: join(root, "task") };
    }
    const args = ["commit", "-m", "work"];
    const { made } = await countCalls(
      copy(),
      args,
      "rename,renameat,renameat2,unlink,unlinkat,fsync",
    );
    let locksLeft = 0;
    for (const call of sampleUntil(made.toReversed(), made.length >> 2, () => locksLeft > 0)) {
      const agent = copy();
      assert.equal((await killAtCall(agent, args, call)).signal, "SIGKILL");
      const [head, parent] = git(agent.dir, "log", "-1", "--format=%H %P").split(" ");
      assert.ok(head === before || parent === before);
      assertVerified(agent.dir);
      const lock = join(agent.dir, "../clone/.git/reftable/tables.list.lock");
      if (lstatSync(lock, { throwIfNoEntry: false })) locksLeft++;
      write(agent.dir, "more", "more\n");
      await runJson(agent, ["commit", "-m", "more"]);
      git(agent.dir, "commit", "-q", "--allow-empty", "-m", "by git");
      assert.equal(git(agent.dir, "show", "HEAD:task"), "task");
    }
    assert.ok(locksLeft > 0);
  },
);

import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { git, tempDir, write } from "../../helpers/git.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { addWorktree, makeLaptop } from "./laptop.ts";

scenario("worktrees land through the origin that init creates, and are told apart", async () => {
  const main = makeLaptop({ file: "old\n" });
  const [login, search] = [addWorktree(main, "login"), addWorktree(main, "search")];
  agentCommit(login, { login: "1\n" });
  const { origin } = await runJson(login, ["init", "--verify-cmd", "true"]);
  assert.deepEqual(origin, { path: join(main.dir, ".git/agentq-origin.git"), branch: "main" });
  assert.equal(git(origin.path, "rev-parse", "HEAD"), git(main.dir, "rev-parse", "main"));
  assert.equal((await runJson(login, ["init"])).origin, undefined);

  write(search.dir, "search", "2\n");
  for (const agent of [login, search]) await runJson(agent, ["submit", "-m", "Work", "--no-wait"]);
  const { tickets } = await runJson(main, ["status"]);
  assert.deepEqual(tickets.map(({ worktree }) => worktree), ["login", "search"]);
  assert.match((await run(main, ["status"])).stdout, /login.*\n.*search/);
  await runJson(search, ["wait", "1"]);
  const page = join(tempDir(), "report.html");
  await runJson(main, ["report", "--out", page]);
  assert.match(fs.readFileSync(page, "utf8"), />search \(Ada\)<[^]*>login \(/);

  await runJson(main, ["sync"]);
  assert.equal(git(main.dir, "ls-files", "login", "search"), "login\nsearch");
  assert.equal(git(main.dir, "status", "-sb"), "## main...origin/main");
  git(origin.path, "fsck", "--strict");

  const moved = { ...main, dir: `${main.dir} moved` };
  fs.renameSync(main.dir, moved.dir);
  git(moved.dir, "remote", "remove", "origin");
  await runJson(moved, ["init"]);
  assert.equal((await runJson(moved, ["status"])).next, 2);
});

scenario("init creates an origin for an empty repository and for a shallow one", async () => {
  const origin = makeOrigin();
  const full = makeAgent(origin);
  agentCommit(full, { second: "" });
  git(full.dir, "push", "-q");
  const shallow = makeAgent(origin, { clone: ["--depth", "1"] });
  git(shallow.dir, "remote", "remove", "origin");
  for (const [agent, branch] of [[makeLaptop(null, "trunk"), "trunk"], [shallow, "main"]]) {
    const { stdout, stderr } = await run(agent, ["init", "--verify-cmd", "true"]);
    assert.match(stdout, /had no remote/, stderr);
    const { landed } = await runJson(agent, ["submit", "-m", "Set up agentq"]);
    assert.equal(git(join(agent.dir, ".git/agentq-origin.git"), "rev-parse", branch), landed);
  }
});

scenario("a repository is its own origin only for a branch that is not checked out", async () => {
  const main = makeLaptop({ file: "old\n" });
  const task = addWorktree(main, "task");
  const work = agentCommit(task, { added: "" });
  assert.match((await runJson(task, ["submit"], 2)).error.hint, /agentq init/);
  for (const remote of [".", main.dir]) {
    const { error } = await runJson(task, ["submit", "--remote", remote], 64);
    assert.match(error.message, /this repository itself/);
  }
  assert.equal(git(main.dir, "for-each-ref", "refs/weave"), "");
  git(main.dir, "checkout", "-q", "--detach");
  await runJson(task, ["submit", "--remote", ".", "--branch", "main"]);
  assert.equal(git(main.dir, "rev-parse", "main"), work);
});

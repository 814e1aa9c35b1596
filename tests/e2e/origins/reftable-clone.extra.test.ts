/** A clone whose refs are in the reftable format. It needs a current git, whose path is in NEW_GIT. */
import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import process from "node:process";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { readReflog } from "../../../src/landing/clone/working-copy/mod.ts";
import { runJson, toolPath } from "../harness/agent.ts";
import { makeOrigin, type TestOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { assertSound, committed, newAgent, pushed } from "../working-copy/agents.ts";
import { git, tryGit } from "../../helpers/git.ts";

assert.ok(process.env.NEW_GIT, "Set NEW_GIT to the path of git 2.47 or newer.");
process.env.PATH = `${dirname(process.env.NEW_GIT)}:${process.env.PATH}`;

function reftableAgent(origin: TestOrigin) {
  const agent = newAgent(origin);
  git(agent.home, "clone", "-q", "--ref-format=reftable", origin.url, agent.dir);
  agent.env.PATH = process.env.PATH!;
  return agent;
}

scenario("commit, conflict, abort, resolve, submit and sync in a reftable clone", async () => {
  const origin = makeOrigin({ files: { a: "a\n" } });
  const agent = reftableAgent(origin);
  const first = await committed(agent, { a: "mine\n" });
  await runJson(agent, ["commit", "--amend", "-m", "better"]);
  const [amend] = readReflog(openRepository(agent.dir), "refs/heads/main");
  assert.deepEqual([amend?.old, amend?.message], [first.commit, "commit (amend): better"]);
  assert.deepEqual(readReflog(openRepository(agent.dir), "refs/heads/absent"), []);

  pushed(origin, { a: "theirs\n" });
  await runJson(agent, ["sync"], 1);
  assert.equal(git(agent.dir, "cat-file", "-t", "AUTO_MERGE"), "tree");
  await runJson(agent, ["sync", "--abort"]);
  assertSound(agent);
  assert.equal((await runJson(agent, ["submit"], 1)).reason, "merge refused");
  await committed(agent, { a: "mine\ntheirs\n" });
  pushed(origin, { b: "b\n" });
  const check = "git rev-parse --verify HEAD && test -f b";
  assert.equal((await runJson(agent, ["submit", "--verify-cmd", check])).outcome, "landed");
  assert.equal((await runJson(agent, ["sync"])).head, git(origin.dir, "rev-parse", "main"));
  assert.equal(git(agent.dir, "status", "-sb"), "## main...origin/main");
  assertSound(agent);
});

scenario(
  "a cherry-pick in progress is noticed, and without git the hint names the migration",
  async () => {
    const origin = makeOrigin({ files: { a: "a\n" } });
    const agent = reftableAgent(origin);
    await committed(agent, { a: "mine\n" });
    const theirs = pushed(origin, { a: "theirs\n" });
    git(agent.dir, "fetch", "-q");
    assert.equal(tryGit(agent.dir, ["cherry-pick", theirs]).status, 1);
    assert.match((await runJson(agent, ["commit", "-m", "x"], 2)).error.message, /cherry-pick/);
    const { error } = await runJson(agent, ["diff"], 2, { env: { PATH: toolPath() } });
    assert.deepEqual([error.code, /git refs migrate/.test(error.hint)], [
      "repository-unsupported",
      true,
    ]);
  },
);

scenario("the harmless extensions of a current git are accepted", async () => {
  const agent = reftableAgent(makeOrigin());
  git(agent.dir, "config", "extensions.submodulePathConfig", "true");
  git(agent.dir, "worktree", "add", "-q", "--relative-paths", "../linked");
  const linked = { ...agent, dir: join(agent.home, "linked") };
  assert.equal((await committed(linked, { x: "x\n" })).branch, "linked");
  assertSound(linked);
});

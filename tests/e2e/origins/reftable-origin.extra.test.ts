/** An origin on disk whose refs are in the reftable format. It needs a current git, whose path is in NEW_GIT. */
import assert from "node:assert/strict";
import { utimesSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import process from "node:process";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { openFileOrigin } from "../../../src/git/transport/file/origin.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { checkLaws } from "../harness/laws.ts";
import { makeOrigin, setHook, verifyCommand } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { committed, newAgent } from "../working-copy/agents.ts";
import { commit, git, tempDir } from "../../helpers/git.ts";

assert.ok(process.env.NEW_GIT, "Set NEW_GIT to the path of git 2.47 or newer.");
process.env.PATH = `${dirname(process.env.NEW_GIT)}:${process.env.PATH}`;

function reftableOrigin() {
  const origin = makeOrigin();
  git(origin.dir, "refs", "migrate", "--ref-format=reftable");
  assert.equal(git(origin.dir, "rev-parse", "--show-ref-format"), "reftable");
  return origin;
}

scenario("three concurrent agents land, one of them from a shallow clone", async () => {
  const origin = reftableOrigin();
  const agents = [[], [], ["--depth", "1"]].map((clone) => makeAgent(origin, { clone }));
  for (const agent of agents) agentCommit(agent, { [agent.name]: "work\n" });
  const results = await Promise.all(
    agents.map((agent) => runJson(agent, ["submit", "--verify-cmd", verifyCommand(origin)])),
  );
  assert.deepEqual(results.map(({ outcome }) => outcome), ["landed", "landed", "landed"]);
  checkLaws(origin);
  await runJson(agents[0], ["doctor"]);
  // The status cache must not hide a change that only the reftable shows.
  assert.ok(!(await runJson(agents[0], ["status"])).paused);
  await runJson(agents[1], ["pause"]);
  assert.ok((await runJson(agents[0], ["status"])).paused);
});

scenario("agentq clone works, and a hook's refusal is shown", async () => {
  const origin = reftableOrigin();
  const agent = newAgent(origin);
  await runJson(agent, ["clone", origin.url, agent.dir], 0, { cwd: agent.home });
  await committed(agent, { a: "a\n" });
  setHook(origin, "update", "echo closed until noon >&2; exit 1\n");
  const { error } = await runJson(agent, ["submit"], 2);
  assert.equal(error.code, "push-refused");
  assert.match(error.message, /closed until noon/);
});

scenario(
  "a push is logged, and respects a checked-out branch, other names and git's lock",
  async () => {
    const dir = tempDir();
    git(dir, "init", "-q", "-b", "main", "--ref-format=reftable");
    const [first, second] = [commit(dir, "one"), commit(dir, "two")];
    const { objects } = openRepository(dir);
    const origin = openFileOrigin(dir, dir, () => []);
    const push = async (...refs) =>
      (await origin.push(refs.map(([ref, old = null]) => ({ ref, old, new: first })), objects))
        .status;
    assert.equal(await push(["refs/heads/main", second]), "refused");
    assert.equal(await push(["refs/heads/main/below"]), "refused");
    assert.equal(await push(["refs/heads/a"], ["refs/heads/a/b"]), "refused");
    assert.equal(await push(["refs/heads/a/b"], ["refs/heads/c"]), "won");
    assert.equal(await push(["refs/heads/a"]), "refused");
    assert.equal(await push(["refs/heads/d"], ["refs/heads/c", second]), "lost");
    assert.equal(git(dir, "branch", "--format=%(refname:short)"), "a/b\nc\nmain");
    assert.match(git(dir, "reflog", "c"), /: push$/);
    const lock = `${dir}/.git/reftable/tables.list.lock`;
    writeFileSync(lock, "");
    utimesSync(lock, 0, 0);
    assert.deepEqual((await origin.leftLocks(["refs/heads/c"])).map(({ path }) => path), [lock]);
  },
);

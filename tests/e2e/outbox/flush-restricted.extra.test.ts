/** --remote, --branch and --namespace on the command line restrict what flush delivers. */
import assert from "node:assert/strict";
import { join, relative } from "node:path";
import { git } from "../../helpers/git.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { keeping, submitAway } from "../harness/keeping.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

scenario("flush with queue flags leaves records for other queues in the outbox", async () => {
  const { agent, origin } = await keeping();
  for (const flag of ["--branch=rel", "--remote=nosuch", "--namespace=refs/other"]) {
    const { delivered, warnings } = await runJson(agent, ["flush", flag]);
    assert.deepEqual(delivered, []);
    assert.match(warnings[0], /stays in the outbox, because it is for another queue/);
  }
  const { delivered } = await runJson(agent, ["flush", "--branch=main", "--remote", origin.url]);
  assert.equal(delivered.length, 1);
});

scenario("flush with the original submit's flags delivers from outside the clone", async () => {
  const { agent, origin } = await keeping();
  const candidate = agentCommit(agent, { "b.txt": "b\n" });
  const flags = ["--remote=origin", "--branch=main", "--namespace=refs/weave/other/"];
  await submitAway(agent, origin, flags);
  const { delivered } = await runJson({ ...agent, dir: agent.env.HOME! }, ["flush", ...flags]);
  assert.deepEqual([delivered.length, delivered[0].candidate], [1, candidate]);
});

scenario("environment variables and git config do not restrict flush", async () => {
  const { agent } = await keeping();
  agent.env.AGENTQ_BRANCH = "rel";
  git(agent.dir, "config", "agentq.namespace", "refs/other");
  assert.equal((await runJson(agent, ["flush"])).delivered.length, 1);
});

scenario("flush rejects a malformed branch, remote or namespace as status does", async () => {
  const { agent } = await keeping();
  for (const flags of [["--branch", "refs/heads/main"], ["--remote", ""], ["--namespace", "x"]]) {
    const { error } = await runJson(agent, ["status", ...flags], 2);
    assert.equal((await runJson(agent, ["flush", ...flags], 2)).error.code, error.code);
  }
});

scenario("flush --remote delivers a record whose remote was removed", async () => {
  const { agent, origin } = await keeping();
  git(agent.dir, "remote", "remove", "origin");
  assert.equal((await runJson(agent, ["flush", "--remote", origin.url])).delivered.length, 1);
});

scenario("a relative --remote still resolves after its worktree is removed", async () => {
  const origin = makeOrigin();
  const agent = makeAgent(origin);
  agentCommit(agent, { "a.txt": "a\n" });
  const dir = join(origin.dir, "../linked");
  git(agent.dir, "worktree", "add", "-q", "--detach", dir);
  git(agent.dir, "remote", "remove", "origin");
  await submitAway({ ...agent, dir }, origin, ["--remote", relative(dir, origin.dir)]);
  git(agent.dir, "worktree", "remove", dir);
  assert.equal((await runJson(agent, ["flush"])).delivered.length, 1);
});

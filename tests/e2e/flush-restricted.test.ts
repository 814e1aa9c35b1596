/** --remote, --branch and --namespace on the command line restrict what flush delivers. */
import assert from "node:assert/strict";
import { git } from "../helpers/git.ts";
import { agentCommit, runJson } from "./harness/agent.ts";
import { keeping, submitAway } from "./harness/keeping.ts";
import { scenario } from "./harness/scenario.ts";

scenario("what is for another queue stays kept", async () => {
  const { agent, origin } = await keeping();
  for (const flag of ["--branch=rel", "--remote=nosuch", "--namespace=refs/other"]) {
    const { delivered, warnings } = await runJson(agent, ["flush", flag]);
    assert.deepEqual(delivered, []);
    assert.match(warnings[0], /stays kept for another queue/);
  }
  const { delivered } = await runJson(agent, ["flush", "--branch=main", "--remote", origin.url]);
  assert.equal(delivered.length, 1);
});

scenario("the flags of its submit deliver it, also from outside the clone", async () => {
  const { agent, origin } = await keeping();
  const candidate = agentCommit(agent, { "b.txt": "b\n" });
  const flags = ["--remote=origin", "--branch=main", "--namespace=refs/weave/other/"];
  await submitAway(agent, origin, flags);
  const { delivered } = await runJson({ ...agent, dir: agent.env.HOME! }, ["flush", ...flags]);
  assert.deepEqual([delivered.length, delivered[0].candidate], [1, candidate]);
});

scenario("environment and config restrict nothing", async () => {
  const { agent } = await keeping();
  agent.env.AGENTQ_BRANCH = "rel";
  git(agent.dir, "config", "agentq.namespace", "refs/other");
  assert.equal((await runJson(agent, ["flush"])).delivered.length, 1);
});

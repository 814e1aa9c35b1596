/** The revert of a ticket that added a check, which takes two tickets. */
import assert from "node:assert/strict";
import { git } from "../../helpers/git.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { chainRef, makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

const checks = (...verify: string[]) => ({
  "agentq.json": JSON.stringify({ verify: verify.map((run) => ({ run })) }),
});

scenario("a repeated revert queues neither of its steps again", async () => {
  const origin = makeOrigin({ files: checks("true") });
  const agent = makeAgent(origin);
  agentCommit(agent, { ...checks("true", "test -e added"), added: "1\n" });
  await runJson(agent, ["submit"]);
  const queues = [];
  // Within one second, a new commit would equal the first one.
  for (const second of [1, 2]) {
    agent.env.GIT_COMMITTER_DATE = `${Math.floor(Date.now() / 1000) + second} +0000`;
    assert.equal((await runJson(agent, ["revert", "0", "--no-wait"])).ticket, 2);
    queues.push(git(origin.dir, "rev-parse", chainRef(origin, "queue")));
  }
  assert.equal(queues[1], queues[0]);
});

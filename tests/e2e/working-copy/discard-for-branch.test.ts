/** `sync --discard` onto another branch than the usual one. */
import assert from "node:assert/strict";
import { git } from "../../helpers/git.ts";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { makeOrigin, pushOutside, setHook, tipOf } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

scenario("work that starts again from a named branch lands on that branch", async () => {
  const origin = makeOrigin({ files: { "agentq.json": '{ "verify": "true" }' } });
  // The usual hook allows only main.
  setHook(origin, "pre-receive", "");
  git(origin.dir, "branch", "release", "main");
  const main = pushOutside(origin, { feature: "1\n" });
  const agent = makeAgent(origin);
  git(agent.dir, "switch", "-qc", "topic");
  await runJson(agent, ["sync", "--discard", "--branch", "release"]);
  agentCommit(agent, { fix: "1\n" });
  const { landed } = await runJson(agent, ["submit"]);
  assert.deepEqual([tipOf(origin), git(origin.dir, "rev-parse", "release")], [main, landed]);
});

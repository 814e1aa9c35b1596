/** A leading `~/` that no shell has expanded is the home directory. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { git } from "../../helpers/git.ts";
import { makeAgent, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

scenario("~/ is expanded in backends, flags, environment and config", async () => {
  const agent = makeAgent(makeOrigin());
  const makes = async (name: string, ...args: string[]) => {
    await runJson(agent, args);
    assert.ok(existsSync(join(agent.env.HOME!, name)), name);
  };
  for (const kind of ["store", "v1", "sqlite"]) {
    await makes(kind, "queue", "create", "jobs", "--backend", `${kind}:~/${kind}`);
  }
  await makes("flag", "store", "init", "--state=~/flag");
  agent.env.AGENTQ_STATE = "~/variable";
  await makes("variable", "store", "init");
  git(agent.dir, "config", "agentq.store", "~/config");
  await makes("config", "store", "init");
  await runJson(agent, ["status", "--repo=~/../clone"]);
  agent.env.HOME = "relative";
  await runJson(agent, ["store", "init"], 64);
  assert.ok(!existsSync(join(agent.dir, "~")));
});

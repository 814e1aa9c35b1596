/** The hooks of an origin on disk see nothing of the pusher's repository. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { agentCommit, makeAgent, runJson } from "../harness/agent.ts";
import { makeOrigin, setHook } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

scenario("a hook inherits neither the pusher's settings nor its attribute source", async () => {
  const origin = makeOrigin();
  const agent = makeAgent(origin);
  agentCommit(agent, { x: "x\n" });
  setHook(origin, "pre-receive", "env > seen");
  const env = {
    GIT_ATTR_SOURCE: "HEAD",
    GIT_CONFIG_COUNT: "1",
    GIT_CONFIG_KEY_0: "github.token",
    GIT_CONFIG_VALUE_0: "secret",
    GIT_NO_REPLACE_OBJECTS: "1",
    GIT_PUSH_OPTION_COUNT: "3",
  };
  await runJson(agent, ["submit", "--no-wait"], 0, { env });
  const seen = readFileSync(join(origin.dir, "seen"), "utf8");
  assert.deepEqual(Object.entries(env).filter((pair) => seen.includes(pair.join("="))), []);
});

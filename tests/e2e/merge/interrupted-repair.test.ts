/** A signal while `wait` tries the clone's merge driver on a refused ticket. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { git, tempDir } from "../../helpers/git.ts";
import { agentCommit, makeAgent, runJson, start } from "../harness/agent.ts";
import { makeOrigin, pushOutside } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";

scenario("an interrupted repair is not reported as a failed one", async () => {
  const origin = makeOrigin({ files: { ".gitattributes": "f merge=mine\n", f: "base\n" } });
  const agent = makeAgent(origin);
  agentCommit(agent, { f: "his\n" });
  await runJson(agent, ["submit", "--no-wait"]);
  pushOutside(origin, { f: "hers\n" });
  const begun = join(tempDir(), "begun");
  git(agent.dir, "config", "merge.mine.driver", `touch ${begun}; sleep 600`);
  const waiting = start(agent, ["wait", "0"]);
  await until("the driver runs", () => existsSync(begun));
  waiting.kill("SIGTERM");
  const { status, stderr } = await waiting.done;
  assert.equal(status, 143, stderr);
  assert.doesNotMatch(stderr, /could not be regenerated/);
});

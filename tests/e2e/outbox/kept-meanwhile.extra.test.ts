/** Submissions saved while a lander runs, or delivered after a backup of the state. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { agentCommit, makeAgent, runJson, start } from "../harness/agent.ts";
import { suspendOutsideRefLocks } from "../harness/faults.ts";
import { keeping, submitAway } from "../harness/keeping.ts";
import { makeOrigin, tipOf } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";

scenario("land --watch delivers an offline submission made after it started", async () => {
  const origin = makeOrigin();
  const agent = makeAgent(origin);
  const first = agentCommit(agent, { a: "1\n" });
  await runJson(agent, ["submit", "--no-wait"]);
  const lander = start(agent, ["land", "--watch", "--max", "2"]);
  await until("the first landing", () => tipOf(origin) === first);
  await suspendOutsideRefLocks(lander, origin.dir);
  const second = agentCommit(agent, { a: "2\n" });
  await submitAway(agent, origin);
  lander.kill("SIGCONT");
  const { status, stderr } = await lander.done;
  assert.deepEqual([status, tipOf(origin)], [0, second], stderr);
});

scenario("flush --drop in a restored state names the ticket that was made since", async () => {
  const { agent } = await keeping();
  execFileSync("cp", ["-a", agent.state, `${agent.state}.backup`]);
  const [{ submission }] = (await runJson(agent, ["flush"])).delivered;
  const { error } = await runJson(agent, [
    "flush",
    "--drop",
    submission,
    "--state",
    `${agent.state}.backup`,
  ], 2);
  assert.deepEqual([error.code, error.details.ticket], ["submission-busy", 0]);
});

/** A lander's sparse checkout does not affect required checks or other clones' tickets. */
import assert from "node:assert/strict";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { results } from "../harness/chains.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

scenario("required checks see the whole tree", async () => {
  const config = JSON.stringify({ verify: "! grep -r 'B[A]D' ." });
  const origin = makeOrigin({ files: { "far/x": "BAD\n", "agentq.json": config } });
  const a = makeAgent(origin, { clone: ["--sparse"] });
  agentCommit(a, { y: "y\n" });
  assert.match(JSON.stringify(await runJson(a, ["submit"], 1)), /far\/x:BAD/);
});

scenario("only the clone's own tickets are checked in a sparse tree", async () => {
  const origin = makeOrigin({
    files: { "far/x": "x\n" },
    config: { "uploadpack.allowFilter": "true" },
  });
  const a = makeAgent(origin, {
    clone: ["--sparse", "--filter=blob:none"],
    env: { PATH: "/usr/bin:/bin" },
  });
  const neighbour = makeAgent(origin, { env: { AGENTQ_STATE: a.state } });
  for (const [n, agent] of [a, neighbour, a, makeAgent(origin)].entries()) {
    agentCommit(agent, { [`f${n}`]: `${n}\n` });
    const sees = agent === a ? "test ! -e far" : "test -f far/x";
    await runJson(agent, [
      "submit",
      "--no-wait",
      "--verify-cmd",
      `${sees} && git reset --hard && ${sees}`,
    ]);
  }
  await run(a, ["land"]);
  assert.deepEqual(results(origin).map(({ reason }) => reason), Array(4).fill("landed"));
});

/** One machine's word does not strand everybody, and two machines settle it. */
import assert from "node:assert/strict";
import { sample } from "../../helpers/size.ts";
import { scenario } from "../harness/scenario.ts";
import { withWorld } from "../submit/world.ts";
import { container, needsIn, SUBMIT } from "./steps.ts";

const story = (name, body) => scenario(name, () => withWorld(body));
/** With this variable, make stops before it builds. */
const ODD = "export MAKEFLAGS=--question AGENTQ_LEASE_TTL=2";

for (const command of ["land", ...sample(["wait", "wait --all"], 2)]) {
  story(`a healthy ${command} lands what an odd machine refused`, async ({ ada, ben, files }) => {
    await ada(`save First first; agentq submit; save One one; ${SUBMIT}`);
    const refusal = await ben(`${ODD}; git pull -q; save Two two; agentq submit`, 1);
    assert.match(refusal, /passed this check on .*\n.*Look at that machine first/);
    await ben(`${ODD}; agentq land`);
    await ada("agentq land --jobs 0");
    assert.deepEqual(await needsIn(ada), ["1 branch", "2 branch"]);
    await ada(`agentq ${command}`);
    assert.deepEqual(files(), ["first", "one", "two"]);
  });
}

story("a broken branch asks one agent, however many containers come", async (world) => {
  const { ada, ben, server, files } = world;
  const job = (name, script, status) =>
    ben(`${container(name, `${server.url}/origin.git`)}; ${script}`, status);
  await ada("save First first; agentq submit; save Broken broken.c; git push -q");
  await job("one", `save One one; ${SUBMIT}`);
  await job("two", "save Two two; agentq submit", 1);
  assert.match(await job("three", "agentq land"), /only one machine has blamed the branch/);
  await job("four", "save Four four; agentq submit", 1);
  assert.doesNotMatch(await job("five", "agentq land"), /queued task/);

  const asked = new Set();
  for (const ticket of [1, 2, 3, 4, 5]) {
    asked.add((await ada.json(`show ${ticket}`)).result.broken.asked.task);
  }
  assert.equal(asked.size, 1);
  await ada("rm broken.c; agentq submit -m 'Revert the broken file' --urgent");
  await job("six", "agentq wait --all");
  assert.deepEqual(files(), ["first", "four", "one", "two"]);
});

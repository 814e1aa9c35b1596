/** A job returns to a host whose open repair another host has overtaken. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { tempDir } from "../../helpers/git.ts";
import { makeAgent, run } from "../harness/agent.ts";
import { scenario } from "../harness/scenario.ts";
import { night } from "./world.ts";

scenario("a retry repairs its task although the host's clone was overtaken", async () => {
  const backend = { AGENTQ_BACKEND: `sqlite:${join(tempDir(), "jobs.db")}` };
  const world = await night(
    `if test $round = job; then touch own broken
    elif once asks; then echo Why > .agentq-blocked
    elif test -e $MARKS/repairable; then rm broken
    else date +%N > broken; fi`,
    { env: backend },
  );
  const other = makeAgent(world.origin, { env: { ...backend, MARKS: world.marks } });
  const retry = () => world.follow("agentq queue failed retry night a");
  await world.enqueue("a");
  await world.run(1);
  await retry();
  assert.equal((await run(other, world.args(["--repairs", "1"]))).status, 1);
  await retry();
  await world.follow(`: > ${world.marks}/repairable`);
  await world.run();
  assert.deepEqual(world.files(), ["agentq.json", "list", "own"]);
});

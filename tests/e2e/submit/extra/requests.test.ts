/** The checks of admission cost an ordinary submit no request. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { releasedBinary } from "../../../helpers/released.ts";
import { withWorld } from "../world.ts";

async function requestsOf({ ada, ben, server }) {
  async function count(script) {
    const before = server.log.length;
    // With these, no poll or renewal falls into the submit.
    await ada(`${script} --poll 100 --lease-ttl 1000`);
    return server.log.length - before;
  }
  await ben("save One one; agentq submit; save Two two; agentq submit");
  return {
    behind: await count("echo x > a; agentq submit -m A"),
    current: await count("echo x > b; agentq submit -m B"),
    twoCommits: await count("save C c; save D d; agentq submit"),
    noWait: await count("save E e; save F f; agentq submit --no-wait"),
    stacked: await count("save G g; agentq submit --no-wait"),
  };
}

test("an ordinary submit makes no more requests than in 0.4", async () => {
  const before = await withWorld(requestsOf, releasedBinary("0.4.0"));
  const now = await withWorld(requestsOf);
  assert.deepEqual(Object.keys(now).filter((kind) => now[kind] > before[kind]), []);
});

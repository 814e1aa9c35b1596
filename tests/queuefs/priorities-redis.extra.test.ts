/** One script serves several queues on Redis, and Redis does not roll back a script that fails. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { openBackend } from "../../src/queuefs/open.ts";
import { threeQueues } from "./helpers/priorities.ts";
import { startRedis } from "./helpers/redis.ts";

/** Connects as a user with only the permissions that the manual lists. */
async function restricted(t: TestContext) {
  const server = await startRedis();
  const page = readFileSync(join(import.meta.dirname, "../../docs/reference/queues.md"), "utf8");
  server.cli(.../ACL SETUSER[^`]*/.exec(page)[0].trim().split(/\s+/));
  const backend = await openBackend(`redis://NAME:PASSWORD@127.0.0.1:${server.port}`, { env: {} });
  t.after(async () => {
    await backend.close();
    await server.kill();
  });
  return { server, backend };
}

test("a key of the wrong type in a later queue leaves the earlier ones unchanged", async (t) => {
  const { server, backend } = await restricted(t);
  const { queues, start, order } = await threeQueues(backend, "h1", "l1");
  server.cli("set", `{default}:ov:queue:${queues[2]}:agentq:held`, "text");
  await assert.rejects(start(undefined, { concurrency: 2 }).done, /agentq:held/);
  assert.deepEqual([order(), await backend.status(queues[0])], ["", { pending: 1, processing: 0 }]);
});

test("an unreadable job becomes a dead letter of its queue, and lets no later queue pass", async (t) => {
  const { server, backend } = await restricted(t);
  const { queues, start, order } = await threeQueues(backend, "n1", "n2", "l1");
  server.cli("del", `{default}:ov:queue:${queues[1]}:msg:1`);
  const worker = start();
  await worker.done;
  assert.equal(order(), "n2 l1");
  assert.deepEqual(await backend.failed.counts(queues), [0, 1, 0]);
  assert.equal(worker.metricsByQueue.get(queues[1]).failed_count, 1);
});

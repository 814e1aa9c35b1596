/** A backend written for 0.2.0 keeps working. `examples.test.ts` type-checks it. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { namedQueue } from "../../mod.ts";
import { ownBackend } from "./own-backend.ts";

test("a worker holds a failed message for its backoff, runs others, and returns it when stopped", async (t) => {
  const seen: string[] = [];
  const acked = Promise.withResolvers<void>();
  const jobs = namedQueue(await ownBackend(), "q", {
    handler: (message) => {
      seen.push(message.text());
      if (message.text() === "bad") throw new Error("failed");
    },
    worker: {
      backoff: { baseMs: 3_600_000, maxMs: 3_600_000 },
      onEvent: ({ type }) => type === "acked" && acked.resolve(),
    },
  });
  t.after(() => jobs.stop());
  await jobs.enqueue("bad");
  await jobs.enqueue("good");
  jobs.start();
  await acked.promise;
  assert.deepEqual(await jobs.backend.status("q"), { pending: 0, processing: 1 });
  await jobs.stop();
  assert.deepEqual(seen, ["bad", "good"]);
  const returned = await jobs.dequeue();
  assert.deepEqual([returned?.text(), returned?.attempts], ["bad", 1]);
});

test("a held message is retried after its backoff", async () => {
  const jobs = namedQueue(await ownBackend(), "q", {
    handler: (_, { attempt }) => assert.equal(attempt, 3),
    worker: { backoff: { baseMs: 1, maxMs: 1 }, untilEmpty: true },
  });
  await jobs.enqueue("flaky");
  await jobs.start().done;
  assert.deepEqual([jobs.metrics.requeue_count, jobs.metrics.processed], [2, 1]);
});

test("a delay that the backend would ignore is refused", async () => {
  const jobs = namedQueue(await ownBackend(), "q");
  await assert.rejects(jobs.enqueue("later", { delayMs: 1000 }), { code: "backend-unsupported" });
  assert.equal((await jobs.getStatus()).unacked, 0);
});

test("a record with an id can serve as the options of enqueue", async () => {
  const record = { id: "a", image: "a.png" };
  assert.equal(await namedQueue(await ownBackend(), "q").enqueue({ json: record }, record), "a");
});

/** The part of the conformance suite in which one worker serves several queues. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { QueueBackend } from "../../../src/queuefs/contract.ts";
import { workerOwner } from "../../../src/queuefs/owner.ts";
import { startWorker } from "../../../src/queuefs/worker.ts";
import { PermanentFailure } from "../../../src/queuefs/worker/reason.ts";
import { bytes } from "./redis.ts";

const SLOW = { timeout: 60_000 };
let trees = 0;

/** Creates three queues with these jobs. A job's id is its number, so every queue uses the same ids. */
export async function threeQueues(backend: QueueBackend, ...jobs: string[]) {
  const tree = `priorities${++trees}`;
  const queues = ["high", "normal", "low"].map((name) => `${tree}/${name}`);
  const queueOf = (job: string) => queues["hnl".indexOf(job[0])];
  const put = (job: string, delayMs = 0) =>
    backend.enqueue(queueOf(job), [{ id: job.slice(1), data: bytes(job), delayMs }]);
  for (const queue of queues) await backend.create(queue);
  for (const job of jobs) await put(job);
  const started: string[] = [];
  const start = (handle = async (_job, _context) => {}, options = {}) =>
    startWorker(backend, queues, async (job, context) => {
      started.push(context.queue === queueOf(job.text()) ? job.text() : "in the wrong queue");
      await handle(job.text(), context);
    }, { untilEmpty: true, idleMs: 20, ...options });
  return { queues, put, start, order: () => started.join(" ") };
}

export function priorityConformance(backend: () => QueueBackend): void {
  test("priorities: earlier queues go first, even for the last job's successor", SLOW, async () => {
    const { put, start, order } = await threeQueues(backend(), "l1", "l2", "n1", "h1", "h2");
    await start(async (job) => {
      if (job === "l1") await put("h3");
      if (job === "l2") await put("n2");
    }).done;
    assert.equal(order(), "h1 h2 n1 l1 h3 l2 n2");
  });

  test("priorities: the queues share the slots, and equal ids stay apart", SLOW, async () => {
    const { queues, start, order } = await threeQueues(backend(), "l1", "l2", "n1", "h1");
    const full = Promise.withResolvers<void>();
    let counts: unknown;
    const worker = start(async (job) => {
      if (job === "l1") {
        counts = [...(await backend().statuses(queues)).values()].map((one) => one.processing);
        full.resolve();
      }
      await full.promise;
    }, { concurrency: 3 });
    await worker.done;
    assert.deepEqual([order(), counts], ["h1 n1 l1 l2", [1, 1, 1]]);
    assert.deepEqual([...worker.metricsByQueue.values()].map((one) => one.processed), [1, 1, 2]);
    assert.deepEqual([worker.metrics.processed, worker.metrics.stale_count], [4, 0]);
  });

  test("priorities: a job keeps its queue through a crash, a retry and failure", SLOW, async () => {
    const { queues, start } = await threeQueues(backend(), "n1", "l1");
    await backend().dequeue(queues[1], { owner: workerOwner(), leaseMs: 1 });
    const recovered = Promise.withResolvers<void>();
    const events: string[] = [];
    await start(async (job, { attempt }) => {
      if (job === "l1") return await recovered.promise;
      throw attempt === 3 ? new PermanentFailure("no") : new Error("again");
    }, {
      leaseMs: 1500,
      backoff: { baseMs: 1, maxMs: 1 },
      onEvent({ type, queue }) {
        if (type === "recovered") recovered.resolve();
        if (queue === queues[1]) events.push(type);
      },
    }).done;
    assert.deepEqual(events.sort(), ["failed", "recovered", "requeued", "started", "started"]);
    assert.deepEqual(await backend().failed.counts(queues), [0, 1, 0]);
  });

  test("priorities: a delayed job holds nobody up, and goes first when due", SLOW, async () => {
    const { queues, put, start, order } = await threeQueues(backend(), "l1", "l2");
    await put("h1", 3_600_000);
    await start(async (job) => {
      if (job === "l2") await backend().cancel(queues[0], "1");
      if (job !== "l1") return;
      await put("n1", 1);
      while (await backend().peek(queues[1]) === null);
    }).done;
    assert.equal(order(), "l1 n1 l2");
  });

  test("priorities: after a streak, the later queues take turns", SLOW, async () => {
    const jobs = "h1 h2 n1 h3 h4 l1 h5 h6 n2 l2";
    const { start, order } = await threeQueues(backend(), ...jobs.split(" ").sort());
    await start(undefined, { maxStreak: 2, concurrency: 4 }).done;
    assert.equal(order(), jobs);
  });

  test("priorities: removing a queue stops the worker, but loses no result", SLOW, async () => {
    const { queues, start } = await threeQueues(backend(), "l1", "l2");
    const worker = start(async () => {
      await backend().remove(queues[0]);
      throw new PermanentFailure("no");
    });
    await assert.rejects(worker.done, { code: "queue-not-found", details: { queue: queues[0] } });
    assert.deepEqual(await backend().status(queues[2]), { pending: 1, processing: 0 });
    assert.equal((await backend().failed.list(queues[2])).length, 1);
  });
}

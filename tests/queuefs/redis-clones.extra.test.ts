/**
 * Machines restored from one snapshot share a boot id, so each finds the other's workers dead. On Redis, such a worker
 * loses its job only when it misses a renewal. The server is real, and the clients' timers are simulated.
 */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { setTimeout as realSleep } from "node:timers/promises";
import { systemClock } from "../../src/platform/clock.ts";
import { parseRedisUrl } from "../../src/queuefs/backends/redis/address.ts";
import { redisBackend } from "../../src/queuefs/backends/redis/backend.ts";
import { callHead } from "../../src/queuefs/backends/redis/call.ts";
import { connectRedis, type Reply } from "../../src/queuefs/backends/redis/connection.ts";
import { redisKeys } from "../../src/queuefs/backends/redis/keys.ts";
import { recoverQueue } from "../../src/queuefs/backends/redis/recover.ts";
import { text } from "../../src/queuefs/backends/redis/replies.ts";
import { serverRole } from "../../src/queuefs/backends/redis/role.ts";
import type { QueueBackend } from "../../src/queuefs/contract.ts";
import { workerOwner } from "../../src/queuefs/owner.ts";
import { startWorker } from "../../src/queuefs/worker.ts";
import { bytes, type RedisServer, startRedis, until } from "./helpers/redis.ts";
import { type SimulatedTime, withSimulatedTime } from "./helpers/simulated-time.ts";

const LEASE_MS = 30_000;
const HOUR = 3_600_000;
const LONG = { timeout: 60_000 };

let server: RedisServer | undefined;
let prefixes = 0;
after(() => server?.kill());

/** The same owner with another start time, which is how a process of a cloned machine looks. */
const lookingDead = (owner: string) =>
  owner.split("~").map((part, i) => i === 2 ? "1" : part).join("~");

/** Runs `body` on a new queue `q`. Its recoveries find that the server's clock has just jumped by `jumpMs`. */
async function withQueue(
  jumpMs: number,
  body: (backend: QueueBackend, time: SimulatedTime) => Promise<void>,
): Promise<void> {
  server ??= await startRedis({ config: ["appendfsync no"] });
  const address = parseRedisUrl(`redis://127.0.0.1:${server.port}?prefix=p${prefixes++}`, {});
  const [inner, connection] = [await redisBackend(address), await connectRedis(address)];
  const keys = redisKeys(address.prefix, "q");
  await inner.create("q");
  try {
    await withSimulatedTime((time) => {
      const run: Parameters<typeof recoverQueue>[0] = (script, args) =>
        time.real(async () => {
          const head = callHead(script, script.keys.map((key) => keys[key]), ["q"]);
          const reply = await connection.run(head, "q", args) as Reply[];
          if (script.name === "survey") reply[0] = bytes(`${Number(text(reply[0])) + jumpMs}`);
          return reply;
        });
      const backend = { ...inner };
      for (const name of ["list", "enqueue", "dequeue", "settleAndDequeue", "peek", "complete"]) {
        backend[name] = (...args) => time.real(() => inner[name](...args));
      }
      backend.renew = (...args) =>
        time.real(async () => {
          // The server's clock is real, and it must advance between two renewals.
          await realSleep(2);
          return await inner.renew(...args);
        });
      backend.recover = (_, options = {}) =>
        recoverQueue(run, serverRole(address, connection), "q", options);
      return body(backend, time);
    });
  } finally {
    await connection.close();
    await inner.close();
  }
}

/** Leaves a job in processing, as a killed worker does. */
async function abandon(backend: QueueBackend, id: string, leaseMs: number): Promise<void> {
  await backend.enqueue("q", [{ id, data: bytes(id) }]);
  await backend.dequeue("q", { owner: lookingDead(workerOwner()), leaseMs });
}

for (const jumpMs of [0, -HOUR]) {
  test(
    `a worker that looks dead keeps its job while it renews (jump of ${jumpMs} ms)`,
    LONG,
    () =>
      withQueue(jumpMs, async (backend) => {
        await backend.enqueue("q", [{ data: bytes("a") }]);
        const clone: QueueBackend = {
          ...backend,
          settleAndDequeue: (queue, endings, options) =>
            backend.settleAndDequeue(queue, endings, {
              ...options,
              owner: lookingDead(options.owner),
            }),
        };
        const job = Promise.withResolvers<void>();
        const worker = startWorker(clone, "q", () => job.promise, { untilEmpty: true });
        await until(() => worker.held() === 1);
        // Each recovery starts at another point between two renewals.
        for (let round = 0; round < 4; round++) {
          assert.deepEqual(await backend.recover("q"), []);
          await systemClock.sleep(LEASE_MS / 12);
        }
        job.resolve();
        await worker.done;
        assert.deepEqual([worker.metrics.processed, worker.metrics.stale_count], [1, 0]);
      }),
  );

  test(
    `a dead worker's job returns after one missed renewal (jump of ${jumpMs} ms)`,
    LONG,
    () =>
      withQueue(jumpMs, async (backend, time) => {
        await abandon(backend, "a", LEASE_MS);
        assert.deepEqual(await backend.recover("q"), [
          { queue: "q", id: "a", why: "owner-gone", outcome: "pending" },
        ]);
        assert.equal(time.now(), LEASE_MS / 2);
      }),
  );
}

test(
  "a dead worker's job returns at once when its lease has expired",
  LONG,
  () =>
    withQueue(HOUR, async (backend, time) => {
      await abandon(backend, "a", LEASE_MS);
      assert.equal((await backend.recover("q")).length, 1);
      assert.equal(time.now(), 0);
    }),
);

test(
  "a dead worker's long lease does not delay the jobs of other dead workers",
  LONG,
  () =>
    withQueue(0, async (backend, time) => {
      await abandon(backend, "long", 10 * LEASE_MS);
      await abandon(backend, "short", LEASE_MS);
      const started: [string, number][] = [];
      const worker = startWorker(backend, "q", ({ id }) => {
        started.push([id, Math.floor(time.now() / (LEASE_MS / 2)) / 2]);
      }, { untilEmpty: true });
      await until(() => started.length === 1, 1000);
      await abandon(backend, "later", LEASE_MS);
      await worker.done;
      // The times are in leases. The worker starts a recovery once in each.
      assert.deepEqual(started, [["short", 0.5], ["later", 1.5], ["long", 5]]);
      assert.equal(worker.metrics.recovered_count, 3);
    }),
);

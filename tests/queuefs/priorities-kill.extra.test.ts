/** Workers on three queues are killed at seeded moments. One log gives the order of all events. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { hash } from "node:crypto";
import { once } from "node:events";
import { appendFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { AgentqError } from "../../src/errors.ts";
import { waitComplete } from "../../src/queuefs/completion.ts";
import type { QueueBackend } from "../../src/queuefs/contract.ts";
import { multiQueueOf, registerMultiQueue } from "../../src/queuefs/multi-queue.ts";
import { openBackend } from "../../src/queuefs/open.ts";
import { git, tempDir } from "../helpers/git.ts";
import { size } from "../helpers/size.ts";
import { QUEUES, startLoggingWorker } from "./helpers/logging-worker.ts";
import { bytes, startRedis, until } from "./helpers/redis.ts";

const SEED = process.env.AGENTQ_TEST_SEED ?? "1";
const KILLS = size(3, 20);

/** Starts a worker, and returns a function that kills it. */
function inProcess(url: string, log: string, name: string): () => Promise<unknown> {
  const program = join(import.meta.dirname, "helpers/logging-worker.ts");
  const child = spawn(process.execPath, [program, url, log, name], {
    stdio: ["pipe", "ignore", "inherit"],
  });
  const closed = once(child, "close");
  return () => {
    child.kill("SIGKILL");
    return closed;
  };
}

/** A worker in memory has no process of its own, so it loses its backend instead. */
function inMemory(backend: QueueBackend, log: string, name: string): () => Promise<unknown> {
  let isKilled = false;
  const mortal = (call) => async (...args) => {
    if (isKilled) throw new AgentqError("backend-error", "killed");
    return await call(...args);
  };
  const own = registerMultiQueue({
    ...backend,
    settleAndDequeue: mortal(backend.settleAndDequeue),
    renew: mortal(backend.renew),
  }, { settleAndDequeue: mortal(multiQueueOf(backend).settleAndDequeue) });
  const worker = startLoggingWorker(own, log, name);
  return () => {
    isKilled = true;
    return worker.stop(0).catch(() => {});
  };
}

/**
 * A worker reads the queues between its `free` and its `started`. A job was due for that whole time if it was enqueued
 * before, and the worker that first got it became free only afterwards.
 */
function overtaken(events): string[] {
  const rank = (event) => QUEUES.indexOf(event.queue);
  const starts = events.flatMap((event, at) => {
    if (event.type !== "started") return [];
    const freeAt = events.slice(0, at).findLastIndex(({ name }) => name === event.name);
    const enqueuedAt = events.findIndex(({ type, id }) => type === "enqueued" && id === event.id);
    return [{ ...event, at, freeAt, enqueuedAt }];
  });
  return starts.flatMap((late) =>
    starts.filter((early) =>
      rank(early) < rank(late) && early.attempts === 0 && early.enqueuedAt < late.freeAt &&
      late.at < early.freeAt
    ).map((early) => `${late.id} before ${early.id}`)
  );
}

for (const kind of ["memory", "store", "sqlite", "redis", "origin"]) {
  test(`${kind}: killed workers lose no job and keep the priorities (seed ${SEED})`, {
    timeout: 600_000,
  }, async () => {
    let draws = 0;
    const random = (below: number) =>
      hash("sha1", `${SEED} ${draws++}`, "buffer").readUInt32BE() % below;
    const [place, log] = [join(tempDir(), "place"), join(tempDir(), "log")];
    if (kind === "origin") git(tempDir(), "init", "--bare", place);
    const redis = kind === "redis" ? await startRedis() : null;
    const url = redis ? `redis://127.0.0.1:${redis.port}` : `${kind}:${place}`;
    const backend = await openBackend(url, { create: true, recoverStale: true });
    for (const queue of QUEUES) await backend.create(queue);
    const events = () =>
      readFileSync(log, "utf8").split("\n").slice(0, -1).map((l) => JSON.parse(l));
    const finished = () => new Set(events().flatMap((e) => e.type === "free" && e.id || []));
    const ids: string[] = [];
    async function enqueue(count: number): Promise<void> {
      while (count-- > 0) {
        const queue = QUEUES[random(3)];
        const id = `${queue}-${ids.length}`;
        await backend.enqueue(queue, [{ id, data: bytes(id) }]);
        appendFileSync(log, `${JSON.stringify({ type: "enqueued", id })}\n`);
        ids.push(id);
      }
    }
    let names = 0;
    const start = () =>
      kind === "memory" ? inMemory(backend, log, `${names++}`) : inProcess(url, log, `${names++}`);
    await enqueue(15);
    const workers = [start(), start()];
    try {
      for (let kills = 0; kills < KILLS; kills++) {
        const goal = finished().size + 1 + random(4);
        await enqueue(6);
        await until(() => finished().size >= goal, 2);
        const victim = random(2);
        await workers[victim]();
        workers[victim] = start();
      }
      // Without its pace, the origin is polled as often as the others.
      await waitComplete({ ...backend, pace: undefined }, QUEUES);
      assert.deepEqual(await backend.failed.counts(QUEUES), [0, 0, 0]);
    } finally {
      await Promise.all(workers.map((kill) => kill()));
      await backend.close();
      await redis?.kill();
    }
    assert.deepEqual([...finished()].sort(), ids.sort());
    assert.deepEqual(events().filter(({ id, queue }) => queue && !id.startsWith(queue)), []);
    assert.deepEqual(overtaken(events()), []);
  });
}

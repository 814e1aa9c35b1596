/** A worker reports and counts unreadable messages that are dead-lettered. */
import assert from "node:assert/strict";
import { readdirSync, rmSync, truncateSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { join } from "node:path";
import { test } from "node:test";
import type { QueueBackend } from "../../src/queuefs/contract.ts";
import { openBackend } from "../../src/queuefs/open.ts";
import { startWorker } from "../../src/queuefs/worker.ts";
import { tempDir } from "../helpers/git.ts";
import { places, queueCommand } from "./helpers/places.ts";
import { bytes, startRedis } from "./helpers/redis.ts";

const open = places();

/** Enqueues two messages, corrupts the one called `bad` and runs a worker. */
async function works(backend: QueueBackend, spoil: () => void): Promise<void> {
  await backend.create("q");
  await backend.enqueue("q", [{ id: "bad", data: bytes("spoiled") }]);
  spoil();
  await backend.enqueue("q", [{ id: "good", data: bytes("x") }]);
  const told: string[] = [];
  const worker = startWorker(backend, "q", () => {}, {
    untilEmpty: true,
    leaseMs: 10_000,
    onEvent: (event) => {
      if (event.type === "failed") told.push(`${event.id}: ${event.reason}`);
    },
  });
  await worker.done;
  const [letter, ...more] = await backend.failed.list("q");
  assert.deepEqual([letter!.id, more.length], ["bad", 0]);
  assert.deepEqual(told, [`bad: ${letter!.reason}`]);
  assert.deepEqual([worker.metrics.processed, worker.metrics.failed_count], [1, 1]);
  // A plain dequeue reports the message through onUnreadable.
  await backend.enqueue("q", [{ id: "bad", data: bytes("spoiled") }]);
  spoil();
  const skipped: string[] = [];
  assert.equal(await backend.peek("q", { onUnreadable: (id) => skipped.push(id) }), null);
  assert.deepEqual(skipped, ["bad"]);
  const seen: string[] = [];
  assert.deepEqual(
    await backend.dequeue("q", {
      owner: worker.owner,
      leaseMs: 1000,
      onUnreadable: (id) => seen.push(id),
    }),
    [],
  );
  assert.deepEqual(seen, ["bad"]);
  await backend.close();
}

test("sqlite: an unreadable message is dead-lettered and reported", async () => {
  const file = join(tempDir(), "q.db");
  const backend = await openBackend(`sqlite:${file}`, { create: true });
  await works(backend, () => {
    const db = new DatabaseSync(file);
    db.exec("UPDATE queue_messages SET data = 'no JSON' WHERE message_id = 'bad'");
    db.close();
  });
});

test("store: an unreadable message is dead-lettered and reported", async () => {
  const root = join(tempDir(), "store");
  const backend = await openBackend(`store:${root}`, { create: true });
  await works(backend, () => {
    const objects = join(root, ".fs-safe-queue-v2/objects");
    for (const name of readdirSync(objects)) truncateSync(join(objects, name, "payload.json"), 3);
  });
});

test(
  "redis: an unreadable message is dead-lettered and reported",
  { timeout: 120_000 },
  async () => {
    const server = await startRedis();
    const backend = await openBackend(`redis://127.0.0.1:${server.port}`);
    await works(backend, () => {
      const key = server.cli("keys", "*:msg:bad").trim();
      assert.equal(server.cli("set", key, "no JSON").trim(), "OK");
    });
    const other = await openBackend(`redis://127.0.0.1:${server.port}?prefix=other`);
    const lose = () => server.cli("del", "{other}:ov:queue:q:msg:bad");
    await other.create("q");
    await other.enqueue("q", [{ id: "bad", data: bytes("x") }]);
    lose();
    assert.equal(await other.cancel("q", "bad"), true);
    await works(other, lose);
    await server.kill();
  },
);

test("commands warn of a missing payload, and status counts its dead letter", async () => {
  const { url, put } = await open("store");
  await put("a");
  const objects = join(url.slice("store:".length), ".fs-safe-queue-v2/objects");
  for (const name of readdirSync(objects)) rmSync(join(objects, name, "payload.json"));
  for (const command of ["peek q", "messages q", "fs read q/peek", "dequeue q"]) {
    const { status, stderr } = queueCommand(url, ...command.split(" "));
    assert.match(stderr, /^warning: the message "a" .*(missing|no longer exists).*\n$/, command);
    assert.equal(status, 0);
  }
  for (const which of ["q", "--all"]) {
    assert.equal(JSON.parse(queueCommand(url, "status", which).stdout).deadLetters, 1);
  }
});

test("redis: the hint for another layout of OpenViking's keys leaves them alone", async () => {
  const server = await startRedis();
  const url = `redis://127.0.0.1:${server.port}`;
  server.cli("sadd", "{default}:ov:queue:names", "q");
  server.cli("zadd", "{default}:ov:queue:q:pending", "1", "a");
  const { stderr } = queueCommand(url, "dequeue", "q");
  await server.kill();
  assert.match(stderr, /sorted set.*OpenViking.*\?prefix=NAME/s);
  assert.doesNotMatch(stderr, /delete|rename/i);
});

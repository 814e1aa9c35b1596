/** Leases that were taken on another machine, which may be a clone of this one or have a wrong clock. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { Redis } from "ioredis";
import { openOrigin } from "../../src/git/transport/origin.ts";
import { systemClock as platformClock } from "../../src/platform/clock.ts";
import { memoryBackend } from "../../src/queuefs/backends/memory.ts";
import { originBackend } from "../../src/queuefs/backends/origin/backend.ts";
import { connectionName } from "../../src/queuefs/backends/redis/connected.ts";
import { sqliteBackend } from "../../src/queuefs/backends/sqlite/backend.ts";
import { storeBackend } from "../../src/queuefs/backends/store/backend.ts";
import { systemClock } from "../../src/queuefs/clock.ts";
import { openBackend } from "../../src/queuefs/open.ts";
import { callerOwner, workerOwner } from "../../src/queuefs/owner.ts";
import { git, tempDir } from "../helpers/git.ts";
import { places } from "./helpers/places.ts";
import { bytes, startRedis, until } from "./helpers/redis.ts";

const open = places();
const MONTH = 30 * 86_400_000;
/** A worker with this machine's boot id, whose process does not run here. */
const CLONE = workerOwner().split("~").with(2, "1").join("~");

test("redis: a worker that seems dead keeps its job while it is connected", async () => {
  const { url, backend, put, take } = await open("redis");
  const connection = new Redis(url, { connectionName: connectionName(CLONE) });
  await connection.ping();
  await put("a");
  await take(1, CLONE);
  assert.deepEqual(await backend.recover("q"), []);
  connection.disconnect();
  await until(async () => (await backend.recover("q"))[0]?.why === "owner-gone");
});

for (const kind of ["store", "sqlite"]) {
  test(`${kind}: a worker that seems dead keeps its job while it holds its lock`, async () => {
    const { backend, put, take } = await open(kind);
    const end = backend.announce(CLONE);
    await put("a");
    await take(1, CLONE);
    // Another worker's start removes only the files that nobody has locked.
    backend.announce(workerOwner())();
    assert.deepEqual(await backend.recover("q"), []);
    end();
    assert.equal((await backend.recover("q"))[0]?.why, "owner-gone");
  });
}

for (const denied of ["client|list", "client|setname"]) {
  test(`redis: without ${denied}, only time ends a lease`, async () => {
    const server = await startRedis({ config: [`user u on >p ~* +@all -${denied}`] });
    const backend = await openBackend(`redis://u:p@127.0.0.1:${server.port}`);
    await backend.create("q");
    await backend.enqueue("q", [{ data: bytes("a") }]);
    const held = await backend.dequeue("q", { owner: CLONE, leaseMs: 60_000 });
    assert.deepEqual(await backend.recover("q"), []);
    await backend.renew("q", held, 1);
    await until(async () => (await backend.recover("q"))[0]?.why === "lease-expired");
    await backend.close();
    await server.kill();
  });
}

const WITH_CLOCK = {
  memory: (clock) => memoryBackend({ clock }),
  sqlite: (clock) => sqliteBackend(join(tempDir(), "q.db"), { create: true, clock }),
  store: (clock) => storeBackend(join(tempDir(), "store"), { create: true, clock }),
  async origin(clock) {
    const directory = tempDir();
    git(directory, "init", "--bare");
    const wall = () => clock().wall;
    return originBackend(await openOrigin(directory), { clock: { ...platformClock, wall } });
  },
};

async function leaseTwo(backend) {
  await backend.create("q");
  await backend.enqueue("q", ["a", "b"].map((id) => ({ id, data: bytes(id) })));
  for (const owner of [workerOwner(), callerOwner()]) {
    await backend.dequeue("q", { owner, leaseMs: 100 });
  }
}

for (const [kind, make] of Object.entries(WITH_CLOCK)) {
  for (const bootId of [systemClock().bootId, "another"]) {
    const where = bootId === "another" ? "another boot" : "this boot";
    test(`${kind}: clocks that were a month ahead in ${where} hold no lease`, async () => {
      const right = systemClock();
      let now = { ...right, boot: right.boot + MONTH, wall: right.wall + MONTH };
      const backend = await make(() => now);
      await leaseTwo(backend);
      assert.deepEqual(await backend.recover("q"), []);
      now = { ...right, bootId };
      assert.equal((await backend.recover("q")).length, 2);
      await backend.close();
    });
  }
}

test("redis: a server's clock that was a month ahead holds no lease", async () => {
  const { url, backend } = await open("redis");
  await leaseTwo(backend);
  const admin = new Redis(url);
  const key = `{${new URL(url).searchParams.get("prefix")}}:ov:queue:q:agentq:deliveries`;
  for (const id of ["a", "b"]) {
    const fields = (await admin.hget(key, id)).split("|");
    await admin.hset(key, id, fields.with(1, Number(fields[1]) + MONTH).join("|"));
  }
  admin.disconnect();
  assert.equal((await backend.recover("q")).length, 2);
});

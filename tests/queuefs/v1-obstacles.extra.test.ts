/** Locks, names and payloads that block a single v1 message. */
import assert from "node:assert/strict";
import { existsSync, mkdirSync, renameSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { whenWaiting } from "../../src/platform/waiting.ts";
import { asConsumer } from "../../src/queuefs/backends/v1.ts";
import { openBackend } from "../../src/queuefs/open.ts";
import { bytesOf } from "../../src/queuefs/payload.ts";
import { tempDir } from "../helpers/git.ts";

const LOCK_OF_A = ".fs-safe-transfer-6025a12236ee54baceb48b335c5a8e54.lock";
const DEEP = "[".repeat(200_000) + "]".repeat(200_000);

async function queueOf(...ids: string[]) {
  const root = tempDir();
  const stop = new AbortController();
  const backend = await openBackend(`v1:${root}`, { signal: stop.signal });
  await backend.create("j");
  await backend.enqueue("j", ids.map((id) => ({ id, data: bytesOf("1") })));
  const at = (name: string) => join(root, "j", name);
  const take = async (count = 1) =>
    (await backend.dequeue("j", { owner: "o", leaseMs: 1000, count })).map(({ id }) => id);
  /** The mtime is in the future, so the lock stays fresh however slowly the test runs. */
  const lock = () => {
    writeFileSync(at(LOCK_OF_A), JSON.stringify({ ownerToken: "\u001b[2J", createdAt: "x" }));
    utimesSync(at(LOCK_OF_A), 1, Date.now() / 1000 + 3600);
  };
  return { backend, stop, at, take, lock };
}

test("an abort signal ends the wait for a message lock or the consumer lock", async () => {
  const { stop, at, take, lock } = await queueOf("a");
  stop.abort(new Error("stopped"));
  await asConsumer(at(""), () => assert.rejects(take(), /stopped/));
  lock();
  await assert.rejects(take(), /stopped/);
});

test("a lock wait is reported, and a message that the lock's owner claims is not delivered", async () => {
  const { at, take, lock } = await queueOf("a");
  lock();
  whenWaiting((what) => {
    if (!what?.includes(LOCK_OF_A)) return;
    renameSync(at("a.json"), at("a.processing"));
    rmSync(at(LOCK_OF_A));
  });
  assert.deepEqual(await take().finally(() => whenWaiting(null)), []);
});

test("a locked message keeps its lock and does not block the other acks in a batch", async () => {
  const { backend, at, take, lock } = await queueOf("a", "b");
  const receipts = (await take(2)).map((id) => ({ id, owner: "o" }));
  lock();
  await assert.rejects(backend.ack("j", receipts), {
    code: "store-locked",
    details: { path: at(LOCK_OF_A), id: "a", done: ["b"] },
  });
  assert.ok(existsSync(at(LOCK_OF_A)));
});

test("create rejects a queue name that collides with a message file", async () => {
  const { backend, at } = await queueOf();
  const refused = { code: "queue-name-invalid" };
  for (const name of ["j/b.processing", "j/b.JSON", "j/b.delivered/c", "later/b.json"]) {
    await assert.rejects(backend.create(name), refused);
  }
  await assert.rejects((await openBackend(`v1:${at("")}`)).create("b.json"), refused);
  assert.ok(await backend.create("top.json"));
});

test("a directory at a claim's path does not block other messages", async () => {
  const { at, take } = await queueOf("a", "b");
  mkdirSync(at("a.processing"));
  assert.deepEqual(await take(), ["b"]);
  await assert.rejects(take(), { code: "identity-changed", message: /a\.processing/ });
});

test("enqueue rejects a deeply nested payload, and one from another program blocks nothing", async () => {
  const { backend, at, take } = await queueOf("a", "b");
  await assert.rejects(backend.enqueue("j", [{ data: bytesOf(DEEP) }]), { code: "limit-exceeded" });
  writeFileSync(at("a.json"), DEEP);
  // It is delivered if the runtime can serialize it, and dead-lettered otherwise.
  const ids = [...await take(2), ...(await backend.failed.list("j")).map(({ id }) => id)];
  assert.deepEqual(ids.sort(), ["a", "b"]);
});

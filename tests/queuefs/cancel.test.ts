/** Cancelling a message that is being processed. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { startWorker } from "../../mod.ts";
import { places, queueCommand } from "./helpers/places.ts";
import { until } from "./helpers/redis.ts";

const open = places();

for (const kind of ["memory", "store", "sqlite", "redis"]) {
  test(`${kind}: a cancelled job is aborted, and is neither tried again nor a failure`, async () => {
    const { backend, put } = await open(kind);
    for (const id of ["astray", "next"]) await put(id);
    const started = [];
    const worker = startWorker(backend, "q", async ({ id }, { signal }) => {
      started.push(id);
      if (id === "astray") await once(signal, "abort");
      signal.throwIfAborted();
    }, { leaseMs: 1500, maxFailures: 1, untilEmpty: true });
    await until(() => started.length > 0);
    assert.equal(await backend.cancel("q", "astray", { running: true }), true);
    await worker.done;
    assert.deepEqual([started, await backend.failed.list("q")], [["astray", "next"], []]);
  });

  test(`${kind}: both generations go, and the old lease cannot settle a new message`, async () => {
    const { backend, put, take, contents } = await open(kind);
    for (const id of ["ab", "a"]) await put(id);
    const [, old] = await take();
    await put("a");
    assert.equal(await backend.cancel("q", "a", { running: true }), true);
    assert.equal(await backend.cancel("q", "a", { running: true }), false);
    assert.deepEqual(await contents(), ["ab"]);
    await put("a", 0, "new");
    await take();
    assert.deepEqual(await backend.ack("q", [old]), ["stale"]);
    assert.deepEqual(await contents(), ["ab", "new"]);
  });
}

test("queue cancel names the flag that removes a running message", async () => {
  const { url, put, take, contents } = await open("sqlite");
  await put("a");
  await take();
  const [flag] = /--\w+/.exec(queueCommand(url, "cancel", "q", "a").stderr);
  assert.equal(queueCommand(url, "cancel", "q", "a", flag).status, 0);
  assert.deepEqual(await contents(), []);
});

test("queue cancel says that it removed a replacement too", async () => {
  const { url, put, take } = await open("sqlite");
  const cancel = async (...flags) => {
    await put("a");
    await take();
    await put("a", 0, "corrected");
    return queueCommand(url, "cancel", "q", "a", ...flags);
  };
  assert.match((await cancel("--running")).stderr, /both were removed/);
  const removed = async (...flags) => JSON.parse((await cancel("--json", ...flags)).stdout).removed;
  assert.deepEqual(await removed("--running"), ["pending", "processing"]);
  assert.deepEqual(await removed(), ["pending"]);
});

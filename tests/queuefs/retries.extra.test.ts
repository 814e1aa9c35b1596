/** Messages that wait for a retry, the removal of waiting messages, and what the last release makes of them. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { describe, test } from "node:test";
import { CLI_ARGUMENTS, CLI_PROGRAM } from "../helpers/cli.ts";
import { tempDir } from "../helpers/git.ts";
import { releasedBinary } from "../helpers/released.ts";
import { places } from "./helpers/places.ts";
import { until } from "./helpers/redis.ts";

const HOUR = 3_600_000;
const openPlace = places();
const texts = (messages) => messages.map((message) => message.text());

async function open(kind) {
  const place = await openPlace(kind);
  const { backend, put, take, url } = place;
  const env = { ...process.env, AGENTQ_BACKEND: url, AGENTQ_STATE: tempDir() };
  return {
    ...place,
    /** Enqueues a message, and fails its first attempt. Nothing else may be ready. */
    retry: async (id, delayMs) => {
      await put(id);
      const taken = await take();
      assert.deepEqual(await backend.requeue("q", taken, { delayMs }), ["done"]);
      return taken;
    },
    allDue: () =>
      until(async () => (await backend.messages("q")).every(({ dueAt = 0 }) => dueAt < Date.now())),
    command: ([program, ...first], ...args) =>
      spawnSync(program, [...first, "queue", ...args], { env, encoding: "utf8" }),
  };
}

for (const kind of ["memory", "store", "sqlite", "redis"]) {
  describe(kind, () => {
    test("a retry is pending: it is neither recovered nor settled by its old lease", async () => {
      const { backend, put, take, retry } = await open(kind);
      for (const id of ["busy", "busy-too"]) await put(id);
      await take();
      await retry("c", 3 * HOUR);
      const old = await retry("a", HOUR);
      await put("b", 2 * HOUR);
      assert.deepEqual(await backend.ack("q", old), ["stale"]);
      assert.deepEqual(await backend.recover("q", { staleMs: 0 }), []);
      assert.deepEqual([await backend.peek("q"), await take()], [null, []]);
      assert.deepEqual(await backend.status("q"), { pending: 3, processing: 2 });
      assert.deepEqual((await backend.statuses()).get("q"), { pending: 3, processing: 2 });
      const waiting = (await backend.messages("q")).filter(({ state }) => state === "pending");
      assert.deepEqual(waiting.map(({ id, dueAt }) => dueAt > Date.now() && id), ["a", "b", "c"]);
      assert.equal(await backend.clear("q"), 5);
    });

    test("retries and delayed messages return in the order in which they are due", async () => {
      const { backend, put, take, allDue } = await open(kind);
      for (const id of ["a", "c"]) await put(id);
      const [a, c] = await take();
      await backend.requeue("q", [a], { delayMs: 1 });
      await put("b", 5);
      await backend.requeue("q", [c], { delayMs: 10 });
      await allDue();
      assert.equal((await backend.peek("q")).text(), "a");
      const taken = (await take()).map((message) => `${message.text()}${message.attempts}`);
      assert.deepEqual(taken, ["a1", "b0", "c1"]);
    });

    test("an enqueue replaces a retry, but a dead letter cannot", async () => {
      const { backend, put, take, retry, contents } = await open(kind);
      await put("a");
      await backend.fail("q", await take(), "no");
      for (const delayMs of [HOUR, 0]) {
        await retry("a", HOUR);
        await assert.rejects(backend.failed.retry("q", ["a"]), { message: /pending/ });
        await put("a", delayMs, "new");
        assert.deepEqual(await contents(), ["new"]);
      }
      assert.deepEqual((await take()).map(({ attempts }) => attempts), [0]);
    });

    test("cancel removes one waiting message, and leaves the one being processed", async () => {
      const { backend, put, take, retry, contents } = await open(kind);
      await put("busy", 0, "old");
      const busy = await take();
      await retry("retried", HOUR);
      await put("delayed", HOUR);
      for (const id of ["ready", "busy", "kept"]) await put(id);
      for (const id of ["retried", "delayed", "ready", "busy"]) {
        assert.deepEqual([await backend.cancel("q", id), await backend.cancel("q", id)], [
          true,
          false,
        ]);
      }
      assert.deepEqual(await contents(), ["old", "kept"]);
      assert.deepEqual(await backend.requeue("q", busy), ["done"]);
      await put("retried");
      const taken = (await take()).map((message) => `${message.text()}${message.attempts}`);
      assert.deepEqual(taken, ["kept0", "old1", "retried0"]);
      await assert.rejects(backend.cancel("other", "a"), { code: "queue-not-found" });
      await assert.rejects(backend.cancel("q", "a|b"), { code: "message-id-invalid" });
    });

    if (kind === "memory") return;

    test("the last release waits for a retry, and can run it when it is due", async () => {
      const { backend, retry, allDue, command } = await open(kind);
      const old = (...args) => command([releasedBinary()], ...args);
      await retry("a", HOUR);
      assert.equal(old("recover", "q").status, 0);
      assert.equal(old("wait", "q", "--timeout", "0.01").status, 3);
      assert.ok((await backend.messages("q"))[0].dueAt > Date.now());

      await retry("a", 1);
      await allDue();
      const job = ["sh", "-c", "cat; echo $AGENTQ_ATTEMPT"];
      assert.equal(old("work", "q", "--until-empty", "--", ...job).stdout, "a2\n");
      assert.deepEqual(await backend.messages("q"), []);
    });

    test("an enqueue by the last release replaces a retry", async () => {
      const { backend, take, retry, command } = await open(kind);
      await retry("a", HOUR);
      command([releasedBinary()], "enqueue", "q", "new", "--id", "a");
      assert.equal((await backend.peek("q")).text(), "new");
      const taken = await take();
      assert.deepEqual([texts(taken), taken[0].attempts], [["new"], 0]);
      await backend.ack("q", taken);
      assert.equal(await backend.complete(["q"]), true);
    });
  });
}

test("queue cancel names a command that explains why it removed nothing", async () => {
  const { put, take, command } = await open("sqlite");
  const queue = (...args) => command([CLI_PROGRAM, ...CLI_ARGUMENTS], ...args);
  await put("busy");
  await take();
  const { status, stderr } = queue("cancel", "q", "busy");
  assert.equal(status, 2);
  const [, words] = /`agentq queue (.*)`/.exec(stderr);
  assert.match(queue(...words.split(" ")).stdout, /"processing"/);
});

test("v1 refuses to cancel a message", async () => {
  const { backend } = await open("v1");
  await assert.rejects(backend.cancel("q", "a"), { code: "backend-unsupported" });
});

/** What a first program meets: start-up order, payload types, wrong arguments and failing jobs. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { namedQueue, openBackend, startWorker, waitComplete } from "../../mod.ts";
import { commandHandler } from "../../src/queuefs/command-handler.ts";
import { CLI_ARGUMENTS, CLI_PROGRAM } from "../helpers/cli.ts";
import { places } from "./helpers/places.ts";
import { until } from "./helpers/redis.ts";

const open = places();

for (const kind of ["memory", "store", "sqlite", "redis", "v1"]) {
  test(`${kind}: payloads are Buffers, with text() and json()`, async () => {
    const { backend } = await open(kind);
    const jobs = namedQueue(backend, "q");
    await jobs.enqueue({ json: ["é"] });
    for (const message of [await backend.peek("q"), await jobs.dequeue()]) {
      assert.deepEqual([message.data, message.text(), message.json()], [
        Buffer.from('["é"]'),
        '["é"]',
        ["é"],
      ]);
      assert.equal(structuredClone(message).id, message.id);
    }
    if (kind === "v1") return;
    await jobs.enqueue("\ufeff[1]\r\n");
    assert.deepEqual((await jobs.dequeue()).json(), [1]);
    await jobs.enqueue("not JSON");
    assert.throws((await jobs.dequeue()).json, { code: "payload-invalid" });
    await jobs.enqueue(Uint8Array.of(255));
    const binary = await jobs.dequeue();
    assert.throws(binary.text, { code: "payload-invalid" });
    await backend.fail("q", [binary], "no");
    assert.deepEqual((await backend.failed.list("q"))[0].data, Buffer.of(255));
  });

  test(`${kind}: wrong arguments give an AgentqError and enqueue nothing`, async () => {
    const { backend, contents } = await open(kind);
    const jobs = namedQueue(backend, "q");
    const calls = {
      "payload-invalid": [{ a: 1 }, null, undefined, 1, { json: 1n }].map((data) => () =>
        jobs.enqueue(data)
      ),
      "message-id-invalid": [
        () => jobs.enqueue("x", { id: {} }),
        () => jobs.enqueue("x", { id: 7 }),
      ],
      "queue-name-invalid": [() => namedQueue(backend)],
      "usage": [
        ...[-1, NaN, Infinity, "soon", "5", null, Date.now()].map((delayMs) => () =>
          jobs.enqueue("x", { delayMs })
        ),
        () => jobs.ack(null),
        () => jobs.waitComplete({ timeoutMs: "long" }),
        () => backend.enqueue("q", [{ data: Buffer.from("1") }, { data: "2" }]),
        () => backend.dequeue("q", { count: "all" }),
        () => backend.dequeue("q", { count: NaN }),
        () => backend.enqueue("q", [{ data: [1] }]),
        () => openBackend(),
        () => namedQueue(Promise.resolve(backend), "q"),
        () => namedQueue(backend, "q", { handler: "handle.js" }),
        () => startWorker(backend, "q"),
        () => startWorker(backend, "q", () => {}, { concurrency: "many" }),
        () => waitComplete(backend, "q"),
      ],
    };
    for (const [code, list] of Object.entries(calls)) {
      for (const call of list) {
        await assert.rejects(async () => await call(), { name: "AgentqError", code }, String(call));
      }
    }
    assert.deepEqual(await contents(), []);
  });

  if (kind === "v1") continue;
  test(`${kind}: a worker can start before its queue exists`, async () => {
    const { backend } = await open(kind);
    const seen = [];
    const jobs = namedQueue(backend, "new", { handler: (message) => seen.push(message.text()) });
    jobs.start();
    await until(async () => (await backend.list()).includes("new"));
    await jobs.enqueue("x");
    await jobs.waitComplete();
    await jobs.stop();
    assert.deepEqual(seen, ["x"]);
  });
}

test("waitComplete() rejects when the worker has died, until it is started again", async () => {
  const { backend, put } = await open("memory");
  const broken = { ...backend, settleAndDequeue: () => Promise.reject(new Error("damaged")) };
  const jobs = namedQueue(broken, "q", { handler() {} });
  await put("a");
  const waiting = jobs.waitComplete();
  jobs.start();
  await assert.rejects(waiting, /damaged/);
  await assert.rejects(jobs.waitComplete(), /damaged/);
  Object.assign(broken, backend);
  jobs.start();
  await jobs.waitComplete();
  await jobs.stop();
});

test("a dead letter keeps both ends of a long error", async () => {
  for (
    const handler of [
      commandHandler("q", ["sh", "-c", "echo first; seq 9999; echo last; exit 1"]),
      () => Promise.reject(new Error("first" + "😀".repeat(9999), { cause: new Error("last") })),
    ]
  ) {
    const { backend, put } = await open("memory");
    await put("a");
    await startWorker(backend, "q", handler, { maxAttempts: 1, untilEmpty: true }).done;
    const [{ reason }] = await backend.failed.list("q");
    assert.match(reason, /first.*….*last$/s);
    assert.ok(reason.length <= 2000 && reason.isWellFormed());
  }
});

test("enqueue stops reading an endless input", async () => {
  const { url } = await open("sqlite");
  const script = `yes | "$@" queue enqueue q --json --backend ${url}`;
  const run = spawnSync("sh", ["-c", script, "sh", CLI_PROGRAM, ...CLI_ARGUMENTS]);
  assert.match(String(run.stdout), /"limit-exceeded"/);
});

/** The messages that released versions stored in each backend. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { openBackend } from "../../../mod.ts";
import { binary } from "../../e2e/harness/agent.ts";
import { startRedis } from "../../queuefs/helpers/redis.ts";
import { FILE_BACKENDS, makePlace, pendingMessages } from "../place.ts";
import { fixture, forEachVersion, isBefore, since, unpack } from "./fixtures.ts";

const textOf = ({ data }): string => Buffer.from(data).toString();

/** The binary opens the queues first, and settles the taken message. The library does the rest, which spares many starts. */
async function checkJobs(
  { dir, run, json, documents },
  version: string,
  name: string,
  address: string,
) {
  const queue = (...args: string[]) => ["queue", ...args, "--backend", address];
  const names = documents(queue("ls")).map((one) => one.queue);
  assert.deepEqual(names.filter((one) => one !== "later"), ["jobs", "team/empty"]);
  const { pending, processing } = json(queue("status", "jobs"));
  assert.deepEqual([pending, processing], [pendingMessages(name).length, 1]);
  run(queue("ack", "jobs", "taken", "--owner", "ada"));

  const backend = await openBackend(address.replace("/mnt", dir), { repository: null });
  try {
    await settleJobs(backend, name);
    if (!isBefore(version, "0.3.0") && name !== "v1") await settleDelayed(backend);
  } finally {
    await backend.close();
  }
}

async function takeAndAck(backend, queue: string) {
  const [delivery] = await backend.dequeue(queue, { owner: "ben", leaseMs: 60_000 });
  assert.deepEqual(await backend.ack(queue, [{ id: delivery.id, lease: delivery.lease }]), [
    "done",
  ]);
  return delivery;
}

async function settleJobs(backend, name: string): Promise<void> {
  const pending = pendingMessages(name);
  const dead = await backend.failed.show("jobs", "dead");
  assert.equal(textOf(dead), "dead data");
  // A v1 directory has no place for the reason, and cannot take a dead letter back.
  if (name !== "v1") {
    assert.equal(dead.reason, "no such image");
    await backend.failed.retry("jobs", ["dead"]);
    pending.push(["dead", Buffer.from("dead data")]);
  }
  for (const message of pending) {
    const { id, data } = await takeAndAck(backend, "jobs");
    assert.deepEqual([id, Buffer.from(data)], message);
  }
  assert.deepEqual(await backend.status("jobs"), { pending: 0, processing: 0 });
}

async function settleDelayed(backend): Promise<void> {
  assert.equal((await backend.status("later")).pending, 2);
  const retried = await takeAndAck(backend, "later");
  assert.deepEqual([textOf(retried), retried.attempts], ["retried data", 1]);
  const [distant] = await backend.messages("later");
  assert.deepEqual([textOf(distant), distant.dueAt > Date.UTC(2036)], ["distant data", true]);
}

for (const [name, backend] of Object.entries(FILE_BACKENDS)) {
  const first = name === "origin" ? "0.12.0" : "0.1.0";
  since(first)(
    `${name}: pending, taken and dead messages are read and settled`,
    (version) => checkJobs(unpack(`${version}/${name}`), version, name, backend),
  );
}

forEachVersion("redis: pending, taken and dead messages are read and settled", async (version) => {
  const server = await startRedis();
  try {
    for (const line of readFileSync(fixture(`${version}/redis.jsonl`), "utf8").trim().split("\n")) {
      assert.match(server.cli(...JSON.parse(line)), /^(OK|\d+)$/, line);
    }
    await checkJobs(makePlace(binary(), 1), version, "redis", `redis://127.0.0.1:${server.port}`);
  } finally {
    await server.kill();
  }
});

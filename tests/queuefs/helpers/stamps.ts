/** What every backend must do with a message's token and its count of manual retries. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { QueueBackend, Stamp } from "../../../src/queuefs/contract.ts";
import { callerOwner } from "../../../src/queuefs/owner.ts";
import { startWorker } from "../../../src/queuefs/worker.ts";
import { Deferral, PermanentFailure } from "../../../src/queuefs/worker/reason.ts";
import { wasCancelled } from "../../../src/queuefs/worker/renewal.ts";
import { bytes } from "./redis.ts";

const stamp = ({ token, manualRetries }: Stamp) => [token, manualRetries];
const quick = { untilEmpty: true, idleMs: 5, backoff: { baseMs: 1 } };

export function stampConformance(backendOf: () => QueueBackend): void {
  const message = { id: "a", data: bytes("one") };

  test("each enqueue draws a token, also for the same id and payload", async () => {
    const backend = backendOf();
    await backend.create("drawn");
    const tokens = [];
    for (const delayMs of [0, 0, 60_000]) {
      await backend.enqueue("drawn", [{ ...message, delayMs }, { data: bytes("one") }]);
      tokens.push(...(await backend.messages("drawn")).map(({ token }) => token));
    }
    for (const token of tokens) assert.match(token!, /^[0-9a-f]{32}$/);
    assert.equal(new Set(tokens).size, 6);
    await backend.remove("drawn");
  });

  test("the token survives a deferral, a failure, a recovery and manual retries", async () => {
    const backend = backendOf();
    await backend.create("kept");
    await backend.enqueue("kept", [message]);
    const { token } = (await backend.messages("kept"))[0]!;
    const seen: unknown[] = [];
    const work = (...errors: Error[]) =>
      startWorker(backend, "kept", (job, { attempt }) => {
        seen.push([...stamp(job), attempt]);
        throw errors.shift();
      }, quick).done;
    const last = new PermanentFailure("no");
    await work(new Deferral("later", 5), new Error("again"), new Deferral("later", 5), last);
    await backend.failed.retry("kept", ["a"]);
    await backend.dequeue("kept", { owner: callerOwner(), leaseMs: 60_000 });
    await backend.recover("kept", { staleMs: 0 });
    await work(last);
    assert.deepEqual(seen, [
      ...[1, 1, 2, 2].map((attempt) => [token, undefined, attempt]),
      [token, 1, 2],
    ]);
    assert.deepEqual((await backend.failed.list("kept")).map(stamp), [[token, 1]]);
    await backend.failed.retry("kept", ["a"]);
    await backend.purge?.({ apply: true });
    assert.deepEqual((await backend.messages("kept")).map(stamp), [[token, 2]]);
    await backend.remove("kept");
  });

  test("a retry adds its note to a text, keeps the token, and refuses to damage JSON", async () => {
    const backend = backendOf();
    await backend.create("noted");
    await backend.enqueue("noted", [message, { id: "json", data: bytes("{}") }]);
    const { token } = (await backend.messages("noted"))[0]!;
    await startWorker(backend, "noted", () => Promise.reject(new PermanentFailure("no")), quick)
      .done;
    const retry = (note: string, ...ids: string[]) => backend.failed.retry("noted", ids, { note });
    await assert.rejects(retry(" ", "a"), { code: "usage" });
    await assert.rejects(retry("é", "a", "json"), { code: "payload-invalid" });
    assert.deepEqual(await backend.messages("noted"), []);
    await retry("Use é", "a");
    const [noted] = await backend.messages("noted");
    assert.deepEqual(stamp(noted!), [token, 1]);
    assert.equal(new TextDecoder().decode(noted!.data!), "one\n\nNote added at a retry:\nUse é\n");
    await backend.remove("noted");
  });

  test("a handler can tell a cancel from a message that was taken away", async () => {
    const backend = backendOf();
    await backend.create("told");
    await backend.enqueue("told", [message]);
    const seen: unknown[] = [];
    await startWorker(backend, "told", async (job, { attempt, signal, renew }) => {
      await renew!();
      seen.push(signal.aborted);
      if (attempt === 1) await backend.requeue("told", [job]);
      else await backend.cancel("told", "a", { running: true });
      await renew!();
      seen.push([signal.aborted, wasCancelled(signal)]);
    }, quick).done;
    assert.deepEqual(seen, [false, [true, false], false, [true, true]]);
    await backend.remove("told");
  });
}

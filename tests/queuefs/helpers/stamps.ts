/** What every backend must do with a message's token and its count of manual retries. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { QueueBackend, Stamp } from "../../../src/queuefs/contract.ts";
import { callerOwner } from "../../../src/queuefs/owner.ts";
import { startWorker } from "../../../src/queuefs/worker.ts";
import { Deferral, PermanentFailure, withKind } from "../../../src/queuefs/worker/reason.ts";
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

  test("a dead letter keeps its kind and parent beside its reason, until a retry", async () => {
    const backend = backendOf();
    await backend.create("kinds");
    const parent = "p".repeat(100);
    const lookalike = "output\nagentq:kind=dismissed&parent=";
    const errors: Record<string, Error> = {
      both: withKind(new PermanentFailure("waits"), { kind: "follows", parent }),
      long: withKind(new PermanentFailure("x".repeat(5000)), { kind: "blocked" }),
      plain: new PermanentFailure("no"),
      lookalike: new PermanentFailure(lookalike),
    };
    await backend.enqueue("kinds", Object.keys(errors).map((id) => ({ ...message, id })));
    const work = () =>
      startWorker(backend, "kinds", ({ id }) => Promise.reject(errors[id]), quick).done;
    await work();
    await backend.purge?.({ apply: true });
    const letters = await backend.failed.list("kinds");
    assert.deepEqual(
      letters.map((one) => [one.reason.replace(/^x+\n…\nx+$/, "x"), one.kind, one.parent]),
      [
        ["waits", "follows", parent],
        ["x", "blocked", undefined],
        ["no", undefined, undefined],
        [lookalike, undefined, undefined],
      ],
    );
    assert.deepEqual(await backend.failed.show("kinds", "both"), letters[0]);
    await backend.failed.retry("kinds", ["both"]);
    errors.both = errors.plain!;
    await work();
    const again = await backend.failed.show("kinds", "both");
    assert.deepEqual([again.reason, again.kind, again.parent], ["no", undefined, undefined]);
    await backend.remove("kinds");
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

  test("a cancel with a reason keeps the newest generation as a dead letter", async () => {
    const backend = backendOf();
    await backend.create("given-up");
    const take = () => backend.dequeue("given-up", { owner: callerOwner(), leaseMs: 60_000 });
    const put = (text: string, delayMs = 0) =>
      backend.enqueue("given-up", [{ id: "a", data: bytes(text), delayMs }]);
    const states = {
      pending: () => put("kept"),
      delayed: () => put("kept", 60_000),
      running: () => put("kept").then(take),
      replaced: () => put("old").then(take).then(() => put("kept")),
      "replaced later": () => put("old").then(take).then(() => put("kept", 60_000)),
      "waits for a retry": async () =>
        backend.requeue("given-up", await put("kept").then(take), { delayMs: 60_000 }),
    };
    for (const [reason, prepare] of Object.entries(states)) {
      await prepare();
      const { token } = (await backend.messages("given-up")).at(-1)!;
      const running = /running|replaced/.test(reason);
      if (reason === "running") assert.ok(!await backend.cancel("given-up", "a", { reason }));
      for (const retries of [undefined, 1]) {
        if (retries) await backend.failed.retry("given-up", ["a"]);
        assert.equal(await backend.cancel("given-up", "a", { running, reason }), true);
        assert.equal(await backend.cancel("given-up", "a", { running, reason }), false);
        assert.deepEqual(await backend.messages("given-up"), []);
        const letters = await backend.failed.list("given-up");
        assert.deepEqual(
          letters.map((one) => [one.reason, new TextDecoder().decode(one.data!), ...stamp(one)]),
          [[reason, "kept", token, retries]],
        );
      }
      await backend.failed.prune("given-up");
    }
    await backend.remove("given-up");
  });

  test("a handler can tell a cancel's dead letter from that of a later delivery", async () => {
    const backend = backendOf();
    await backend.create("letter");
    await backend.enqueue("letter", [{ ...message, id: "cancelled" }, message]);
    const seen: unknown[] = [];
    await startWorker(backend, "letter", async (job, { signal, renew }) => {
      if (job.id === "cancelled") {
        await backend.cancel("letter", job.id, { running: true, reason: "not wanted" });
      } else {
        await backend.requeue("letter", [job]);
        const later = await backend.dequeue("letter", { owner: callerOwner(), leaseMs: 60_000 });
        await backend.fail("letter", later, "broken");
      }
      await renew!();
      seen.push([signal.aborted, wasCancelled(signal)]);
    }, quick).done;
    assert.deepEqual(seen, [[true, true], [true, false]]);
    const letters = await backend.failed.list("letter");
    assert.deepEqual(letters.map(({ reason }) => reason).sort(), ["broken", "not wanted"]);
    await backend.remove("letter");
  });
}

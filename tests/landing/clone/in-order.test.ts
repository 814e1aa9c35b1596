import assert from "node:assert/strict";
import { test } from "node:test";
import { inOrder } from "../../../src/landing/clone/outbox/in-order.ts";
import { save } from "../../../src/landing/clone/enqueue/save.ts";
import { place, setting } from "./submission-setting.ts";

test("a busy submission blocks later ones for its branch, but not for other branches", async () => {
  const { submissions, request, options } = await setting();
  const { record } = await save(request, place, options);
  let now = 0;
  const order = inOrder({
    submissions,
    clock: { ...options.clock, monotonic: () => now += 10_000 },
  });
  const busy = { code: "submission-busy" };
  await submissions.exclusively(
    record,
    () => assert.rejects(order.inTurn(record, () => Promise.resolve(null)), busy),
  );
  const next = { ...record, submission: "next" };
  await assert.rejects(order.inTurn(next, () => Promise.resolve(1)), busy);
  assert.equal(await order.inTurn({ ...next, branch: "rel" }, () => Promise.resolve(1)), 1);
});

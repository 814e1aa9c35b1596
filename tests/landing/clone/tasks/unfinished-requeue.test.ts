/** `wait` queues a task without a ticket only if its record says that a requeue has left it so. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { withoutNumber } from "../../../../src/landing/clone/tasks/apply-refresh.ts";
import { nextStep } from "../../../../src/landing/clone/tasks/next-step.ts";
import { REASONS } from "../../../../src/landing/queue/chain/reasons.ts";

const pending = { ticket: null, reason: null, isRequeue: true };

for (
  const [name, { last = pending, below = null, mark }, expected] of [
    ["a killed requeue above a waiting task is repeated", {}, "requeue"],
    ["a killed requeue above a landed task is repeated", { below: REASONS.landed }, "requeue"],
    ["a refused task below needs the agent", { below: REASONS.verify }, "tell"],
    ["a cancelled task below needs the agent", { below: REASONS.cancelled }, "tell"],
    ["a task that was reopened since stays with the agent", { mark: "reopened" }, "tell"],
    ["a killed submit is not repeated", { last: { ticket: null, reason: null } }, "tell"],
    ["a rejected requeue is not repeated", {
      last: { ...pending, fault: { kind: "rejected" } },
    }, "tell"],
    ["a ticket that the queue has lost is no unfinished requeue", {
      last: withoutNumber({ ...pending, ticket: 3 }),
    }, "tell"],
  ]
) {
  test(name, () => {
    const parent = { name: "t1", parent: null, tickets: [{ ticket: 2, reason: below }] };
    const task = { name: "t2", parent: "t1", mark, tickets: [{ ticket: 1, reason: null }, last] };
    assert.equal(nextStep(task, { tasks: [parent, task], refusals: new Map() }).do, expected);
  });
}

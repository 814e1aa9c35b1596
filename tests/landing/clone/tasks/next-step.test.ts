/** Whose turn it is after a broken branch has refused a task. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { nextStep } from "../../../../src/landing/clone/tasks/next-step.ts";

const task = {
  name: "t1",
  parent: null,
  tickets: [{ ticket: 5, reason: "verify command failed" }],
};
const waitsFor = "a repair of the branch";

for (
  const [name, { asked = 4, ...facts }, expected] of [
    ["the first agent is asked at once", { asked: 5 }, { do: "tell" }],
    ["the others wait for their turn", {}, { do: "park", waitsFor, until: 100 }],
    ["they are asked if no repair comes", { now: 100 }, { do: "tell", inTurn: true }],
    ["nobody is asked while an urgent ticket waits", { now: 100, urgent: 6 }, {
      do: "park",
      waitsFor,
    }],
    ["a new tip queues the task again", { asked: 5, tip: "new" }, { do: "requeue" }],
  ]
) {
  test(name, () => {
    const broken = { asked: { ticket: asked }, dueAt: 100 };
    const refusals = new Map([["t1", { ticket: 5, tip: "broken", agentq: { broken } }]]);
    assert.deepEqual(
      nextStep(task, { tasks: [task], refusals, tip: "broken", now: 99, ...facts }),
      expected,
    );
  });
}

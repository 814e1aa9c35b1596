/** The state and need of each task, from the records of a queue. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { deriveTasks } from "../../../../src/landing/clone/tasks/ledger/derive.ts";

const FAILED = "verify command failed";
const BLOCKED = "blocked by another task";
const ON_FIRST = { after: [{ ticket: 0, commit: "c0" }] };
const claimOfA = (fields) => ({
  claims: [{ task: "a", ticket: 0, until: 0, takeovers: 0, withdrawn: [], ...fields }],
});

/** Each ticket is its task's id, the reason of its result, and further fields of either. */
function derive(tickets, records = {}) {
  const rows = tickets.map(([task, reason, fields], ticket) => ({
    ...{ task, reason, ticket, candidate: `c${ticket}`, ...fields },
    landed: reason === "landed" ? `l${ticket}` : undefined,
  }));
  const results = rows.filter(({ reason }) => reason);
  const quiet = { cancelled: [], decisions: [], claims: [], tip: "tip" };
  return deriveTasks({ tickets: rows, results, ...quiet, ...records })
    .map(({ number, state, needs }) => `${number} ${needs ?? state}`).join(", ");
}

const CASES = {
  "a repair keeps the number": ["0 waiting, 1 landed", [["a", FAILED], ["b", "landed"], ["a"]]],
  "a blocked task waits for its parent": ["0 repair, 1 parent", [["a", FAILED], [
    "b",
    BLOCKED,
    ON_FIRST,
  ]]],
  "a blocked task is ready once its parent has landed": ["0 landed, 1 requeue", [["a", FAILED], [
    "b",
    BLOCKED,
    ON_FIRST,
  ], ["a", "landed"]]],
  "a person decides about work above a cancelled task": ["0 closed, 1 person", [
    ["a", "cancelled"],
    ["b", BLOCKED, ON_FIRST],
  ]],
  "a cancellation counts before its result": ["0 closed", [["a"]], { cancelled: [0] }],
  "a withdrawn task stays open": ["0 repair", [["a", "cancelled"]], claimOfA({ withdrawn: [0] })],
  "three take-overs are enough": ["0 person", [["a", FAILED]], claimOfA({ takeovers: 3 })],
  "a broken tip holds a task until it moves": ["0 requeue, 1 branch", [["a", FAILED, {
    brokenTip: "old",
  }], ["b", FAILED, { brokenTip: "tip" }]]],
  "a protected path needs a person": ["0 person", [["a", "protected path changed"]]],
  "a stranger's empty repair is no landing": ["0 person", [["a", FAILED], ["a", "nothing to land", {
    follows: { first: 0, by: "Ben" },
  }]]],
  "an included task lands with the other": ["0 landed, 1 landed", [["a", FAILED], ["b", "landed", {
    includes: ["c0"],
  }]]],
  "a refused set-up lands with the correction on top of it": ["0 landed, 1 landed", [
    ["a", FAILED],
    ["b", "landed", ON_FIRST],
  ]],
  "a ticket without a task is open only for approval": ["0 refused, 1 approval", [[
    undefined,
    FAILED,
  ], [undefined, "needs approval"]]],
};

for (const [name, [expected, tickets, records]] of Object.entries(CASES)) {
  test(name, () => assert.equal(derive(tickets, records), expected));
}

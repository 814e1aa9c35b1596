/** The rules for a repair on top of waiting tasks. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { describeMeanwhile } from "../../../../src/landing/checks/runs/failure-notice.ts";
import { mayHold } from "../../../../src/landing/client/submission/deliver/cancel.ts";
import { isExplained } from "../../../../src/landing/lander/train/collisions/explained.ts";
import { searchNames } from "../../../../src/landing/lander/train/collisions/name-search.ts";
import { refuseSuperseded } from "../../../../src/landing/lander/train/superseded.ts";

const CALLER = 'import "./old-lib.js";\nconst limit = 1;\nparseHost(a);\nreturn limit;\n';
const CALL = [{ path: "use.js", before: "", after: CALLER }];
const RENAME = [
  { path: "lib.js", before: "function parseHost(a) {}\n", after: "function splitHost(a) {}\n" },
  { path: "old-lib.js", before: "// old\n", after: "" },
];

test("a collision explains only edits of the lines that collide", () => {
  for (
    const [from, to, expected] of [
      ["parseHost", "splitHost", true],
      ["parseHost(a);\n", "", true],
      ["old-lib", "new-lib", true],
      ["= 1", "= 2", false],
      ["return limit;\n", "", false],
      ["parseHost(a);", "splitHost(a);\nsplitHost(b);", false],
      ["1;\nparseHost", "2;\nsplitHost", false],
    ]
  ) {
    const edit = { path: "use.js", before: CALLER, after: CALLER.replace(from, to) };
    assert.equal(isExplained(edit, CALL, RENAME), expected, to);
    assert.equal(isExplained(edit, RENAME, CALL), expected, to);
    assert.equal(isExplained(edit, CALL, []), false, to);
  }
});

test("the notice of a failed rename names the new caller, and no task that only edited the test", async () => {
  const search = searchNames(
    "ERROR: parseHost is not defined",
    { base: "base", merge: { commit: "own" } },
    { changedTexts: async (_, to) => to === "own" ? RENAME : CALL },
    new AbortController().signal,
  );
  const names = (await search({ from: "tip", to: "base", hasLanded: false })).get("use.js");
  const change = { how: "changed", hasLanded: true, title: "Use" };
  assert.deepEqual(
    describeMeanwhile([
      { ...change, task: 1, ticket: 1, path: "use.js", names },
      { ...change, task: 2, ticket: 2, path: "use.test.js" },
    ]),
    ['Meanwhile task 1 "Use" used parseHost in use.js.'],
  );
});

test("an original gives way only to a repair of its own task that can land", async () => {
  const [own, behind] = [1, 2].map((ticket) => ({ ticket, agentq: { task: `t${ticket}` } }));
  const after = [0, 2].map((ticket) => ({ ticket, original: 1, supersedes: 1 }));
  const repair = { ticket: 3, agentq: { task: "t1", after, follows: { first: 1 } } };
  const stranger = { ticket: 3, agentq: { task: "t3", after } };
  for (
    const [why, waiting, ahead, expected] of [
      ["all can land", [behind, repair], [0], true],
      ["the ticket ahead has gone", [behind, repair], [], false],
      ["the ticket behind has gone", [repair], [0], false],
      ["the repair has gone", [behind], [0], false],
      ["another task claims to repair it", [behind, stranger], [0], false],
    ]
  ) {
    const refusal = await refuseSuperseded(own, waiting, async (one) => ahead.includes(one));
    assert.equal(refusal !== null, expected, why);
  }
});

test("a cancellation spares a run that has left the ticket out", () => {
  const run = { first: 1, last: 3, tasks: [1, 3] };
  assert.deepEqual([0, 1, 2, 3, 4].filter((ticket) => mayHold(run, ticket, ticket)), [1, 3]);
  assert.equal(mayHold({ first: 1, last: 3 }, 2, undefined), true);
});

/** The dead letters and endings of 0.20 have only a sentence. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { asJobLetter, kindToStore } from "../../src/run/base/letters.ts";
import { withKindOfEnding } from "../../src/migrations/letters.ts";
import { CANCELLED } from "../../src/run/rules/letters.ts";

const UNDONE = "it has landed, but is no longer on the branch";
const FOLLOWS = "this job comes after p, which is blocked. A retry of p brings this job back";

test("a letter without a kind gets that of its sentence", () => {
  const reasons = {
    "the agent changed nothing": "no-change",
    "the agent says that no change is needed: it is there": "not-needed",
    "the agent is blocked: which port?": "blocked",
    "its text has changed since its agent worked on it. A retry runs the new text": "changed",
    "it was cancelled": "dismissed",
    [UNDONE]: "reverted",
    [FOLLOWS]: "follows p",
    "this job comes after p, whose task needs a person": "failed p",
    "exit status 1": "failed",
  };
  for (const [reason, expected] of Object.entries(reasons)) {
    const { kind, parent = "" } = asJobLetter({ reason });
    assert.equal(`${kind} ${parent}`.trim(), expected);
  }
});

test("a stored kind wins over any sentence", () => {
  assert.equal(asJobLetter({ reason: "it was cancelled", kind: "failed" }).kind, "failed");
  assert.equal(asJobLetter({ reason: "reworded", kind: "no-change" }).kind, "no-change");
});

test("a record's ending gets its parent, and the kind of a reverted job", () => {
  const read = (kind, reason) =>
    withKindOfEnding({ type: "closed", at: 1, ending: { kind, reason, command: null } }).ending;
  assert.equal(read("follows", FOLLOWS).parent, "p");
  assert.equal(read("dismissed", UNDONE).kind, "reverted");
  assert.equal(read("dismissed", "it was cancelled").kind, "dismissed");
});

test("a letter that keeps a job out stays as an older host knows it", () => {
  assert.equal(kindToStore(CANCELLED, "dismissed"), undefined);
  assert.equal(kindToStore(UNDONE, "reverted"), undefined);
  assert.equal(kindToStore("reworded", "dismissed"), "dismissed");
});

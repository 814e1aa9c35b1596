/** The stops before a job's submit. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { stopBeforeSubmit } from "../../src/run/rules/stops.ts";

const WORK = {
  hasTask: false,
  isSubmitted: false,
  isUntouched: false,
  hasWork: true,
  notNeeded: null,
  strays: [],
  kept: "",
};
const IDLE = { isUntouched: true, hasWork: false };
const LEFT = { strays: ["the stash"], kept: "key.pem" };

test("the first stop that applies decides", () => {
  for (
    const [found, expected] of [
      [{}, null],
      [{ ...IDLE, ...LEFT }, /^strays: .* left work in the stash$/],
      [{ ...IDLE, kept: "key.pem" }, /^question: the agent has kept key\.pem/],
      [{ ...LEFT, hasTask: true, isSubmitted: true }, null],
      [IDLE, /^unchanged: /],
      [{ ...IDLE, notNeeded: "It is there." }, /^unchanged: /],
      [{ ...IDLE, hasTask: true }, null],
      [{ notNeeded: "It is there." }, /^question: it has changed files, .*: It is there\.$/],
      [{ notNeeded: "It is there.", hasTask: true }, null],
    ]
  ) {
    const stop = stopBeforeSubmit({ ...WORK, ...found });
    if (expected === null) assert.equal(stop, null, JSON.stringify(found));
    else assert.match(`${stop?.kind}: ${stop?.reason}`, expected);
  }
});

/** Which tickets are shown a failed run before it is explained. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { suspicionOf } from "../../../src/landing/lander/train/unconfirmed.ts";

const failed = (first, last, control = false) => ({
  machine: "here",
  subject: { first, last, control },
  verdict: { failed: { check: "test" } },
});
const UNFIT = { findings: [{ on: "machine", failure: failed(0, 0) }] };

/** Each row has the first of three waiting tickets, the runs, and the possible causes that each ticket is told. */
// deno-fmt-ignore
const ROWS = [
  ["all tickets of a batch", {}, [failed(0, 2)], ["0-2", "0-2", "0-2"]],
  ["only the half that failed again", {}, [failed(0, 2), failed(0, 1)], ["0-1", "0-1", null]],
  ["no ticket that has passed since", { state: "passed" }, [failed(0, 2)], [null, "1-2", "1-2"]],
  ["a ticket behind unverified ones, naming them too", {}, [failed(2, 2)], [null, null, "0-2"]],
  ["a suspect, but not those behind it", { state: "suspect" }, [failed(0, 0)], ["0-0", null, null]],
  ["a ticket that failed alone", { state: "suspect", guess: { failure: failed(0, 0), basis: "screened" } }, [], ["0-0", null, null]],
  ["nobody if it ran without the ticket", {}, [failed(0, 0, true)], [null, null, null]],
  ["nobody if the machine is unfit", UNFIT, [failed(0, 0)], [null, null, null]],
];

for (const [who, front, facts, expected] of ROWS) {
  test(`a failure is shown to ${who}`, () => {
    const places = [front, {}, {}].map((more, number) => (
      {
        ticket: { message: { ticket: number } },
        car: { number },
        state: "waiting",
        findings: [],
        ...more,
      }
    ));
    const told = [0, 1, 2].map((ticket) => suspicionOf({ places, facts }, ticket));
    assert.deepEqual(told.map((one) => one && `${one.first}-${one.run.subject.last}`), expected);
  });
}

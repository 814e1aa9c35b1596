/** The pure parts of admission. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { applies, decide, passesOf } from "../../../src/landing/client/submission/admit/decide.ts";
import {
  areNamed,
  fromElsewhere,
  stillOpen,
} from "../../../src/landing/client/submission/admit/foreign.ts";
import { commit } from "../clone/inventory.ts";

test("a rule applies only if it lists every pass of the admission", () => {
  const saved = passesOf({}, { submission: "id" });
  const savedAgain = passesOf({ hasWithdrawn: true }, { submission: "id" });
  assert.deepEqual([passesOf({}, {}), savedAgain], [["first"], ["saved", "after-withdrawal"]]);
  assert.deepEqual([applies("rebases", saved), applies("rebases", savedAgain)], [true, false]);
  assert.ok(applies("foreign", savedAgain));
  assert.ok(!applies("foreign", passesOf({ command: "try" }, {})));
});

test("nothing is withdrawn for a request with an objection, and nothing twice", () => {
  const objection = new Error("no");
  for (
    const [findings, pass, expected] of [
      [{}, "first", "queue"],
      [{ misplaced: {}, withdraws: true }, "first", "move-down"],
      [{ objection }, "first", "stop"],
      [{ objection, hasTicket: true }, "first", "queue"],
      [{ objection, hasTicket: true, withdraws: true }, "first", "stop"],
      [{ withdraws: true }, "first", "withdraw"],
      [{ withdraws: true }, "after-withdrawal", "queue"],
      [{ withdraws: true }, "try", "queue"],
    ]
  ) assert.equal(decide(findings, [pass]).do, expected, JSON.stringify([findings, pass]));
});

const own = commit("own");
const theirs = (facts = {}) => commit("theirs", { source: "fetched", ...facts });

test("commits from elsewhere need an answer only beside the agent's own", () => {
  const open = (commits, answered = []) =>
    stillOpen(fromElsewhere(commits), (oid) => answered.includes(oid)).map(({ source }) => source);
  assert.deepEqual(open([theirs(), own]), ["fetched"]);
  assert.deepEqual(open([theirs(), commit("merge", { isMerge: true })]), []);
  assert.deepEqual(open([theirs(), own], ["theirs"]), []);
  assert.deepEqual(open([theirs({ merges: [{ by: "name" }] }), own]), []);
  assert.deepEqual(open([theirs({ merges: [{ by: "sync" }] }), own]), ["fetched"]);
});

test("another branch's commits are named by a merge, but not by catching up", () => {
  for (
    const [merges, shape, expected] of [
      [[], { standsOnThem: true }, false],
      [[], {}, true],
      [[{ by: "sync" }], {}, false],
      [[{ by: "pull", branch: "next" }], { standsOnThem: true }, true],
      [[{ by: "pull", branch: "next" }], { tracked: "next" }, false],
      [[{ by: "name" }], { tracked: "next", originHead: "next" }, false],
    ]
  ) {
    const other = theirs({ merges });
    const all = { tracked: null, originHead: "main", standsOnThem: false, ...shape };
    assert.equal(areNamed([other, own], [other], ["next"], all), expected, JSON.stringify(shape));
  }
});

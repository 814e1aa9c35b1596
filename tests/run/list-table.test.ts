/** What becomes of each item of a list, and what the branch's history says of a job. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { openRepository } from "../../src/git/repository/repository.ts";
import { matches, wordingOf } from "../../src/run/base/wording.ts";
import { historyAt } from "../../src/run/list/history.ts";
import { landingsIn, NO_HISTORY } from "../../src/run/rules/history.ts";
import { verdictOf } from "../../src/run/rules/list.ts";
import { git, tempDir, write } from "../helpers/git.ts";
import { task as taskWith } from "./stories.ts";

const message = (more = {}) => ({ message: { isSame: true, ...more } });
const letter = (kind, more = {}) => ({ letter: { kind, reason: kind, isSame: true, ...more } });
const task = (needs, state, more = {}) => ({
  task: { ...taskWith(needs, state), isSame: true, ...more },
});
const landed = (more = {}) => task(null, "landed", { landed: "oid", ...more });
const landing = (more = {}) => ({ landing: { isUndone: false, isSame: true, ...more } });
const returned = { hasReturned: true };
const ended = (cause) => task(null, "cancelled", { ended: { by: "Bo", cause } });
const edited = { isSame: false };

const ROWS = {
  "is new": [[], "add"],
  "has landed": [[landed(), landing()], "skip landed-earlier"],
  "has landed on a branch that was merged": [[landing()], "skip landed-earlier"],
  "has landed without its trailers": [[landed({ onBranch: true })], "skip landed-earlier"],
  "has landed, and waits on this machine": [[landing(), message()], "skip landed-earlier"],
  "has landed, but was not acknowledged": [[landed(), landing(), message()], "continue"],
  "was reverted with git": [[landed(), landing({ isUndone: true })], "hold reverted"],
  "was lost in a force-push": [[landed({ onBranch: false })], "hold reverted"],
  "was reverted, and has its record": [
    [landed({ state: "reverted" }), landing({ isUndone: true }), { canBeSentBack: true }],
    "skip removed",
  ],
  "was sent back": [[landing({ isUndone: true }), message({ isRetried: true })], "continue"],
  "has landed with another text": [[landed(edited), landing(edited)], "hold changed"],
  "was retried for that": [[landing(edited), message({ isRetried: true })], "continue"],
  "has landed, left and returned": [[landed(), landing(), returned], "hold returned"],
  "was held for that": [[landed(), landing(), returned, letter("returned")], "skip returned"],
  "has returned, and was retried": [
    [landing(), returned, message({ isRetried: true })],
    "continue",
  ],
  "has returned, and is not needed": [
    [landing(), returned, letter("not-needed")],
    "skip not-needed",
  ],
  "was not needed on a branch that is gone": [
    [letter("not-needed", { isReleased: true })],
    "retry",
  ],
  "was not needed until its earlier job was reverted": [[
    letter("not-needed", { isReleased: true }),
    landing({ isUndone: true }),
  ], "hold reverted"],
  "has a task for another text": [[task(null, "queued", edited)], "hold changed"],
  "has edits for another text": [[message({ ...edited, hasWork: true })], "hold changed"],
  "waits with another text": [[message(edited)], "update"],
  "waits for an item with another text": [[message({ ...edited, hasStarted: true })], "continue"],
  "has failed, and was edited": [[letter("failed", edited)], "skip failed"],
  "has failed, was edited, and was landed by hand": [[
    letter("failed", edited),
    landed(edited),
    landing(edited),
  ], "hold changed"],
  "is not needed": [[letter("not-needed")], "skip not-needed"],
  "was not needed with another text": [[letter("not-needed", edited)], "hold changed"],
  "has a waiting task": [[task(null, "queued")], "adopt"],
  "has a refused task": [[task("repair", "failed")], "adopt"],
  "awaits approval": [[task("approval", "approval")], "skip approval"],
  "awaits approval, as the run does": [[task("approval", "approval"), { waits: true }], "adopt"],
  "was cancelled": [[letter("dismissed")], "skip dismissed"],
  "was cancelled on another machine": [[ended("cancelled"), message()], "hold dismissed"],
  "was declined": [[ended(undefined)], "skip removed"],
  "was set aside, and is back": [[ended("setAside")], "adopt"],
  "was replaced by hand": [[letter("dismissed"), message({ isByHand: true })], "continue"],
  "follows a job that has failed": [[letter("follows")], "skip follows"],
  "follows a job that is ticked": [[letter("follows", { isReleased: true })], "retry"],
};

for (const [name, [facts, expected]] of Object.entries(ROWS)) {
  test(`an item that ${name}: ${expected}`, () => {
    const none = { message: null, letter: null, task: null, landing: null, canBeSentBack: false };
    const verdict = verdictOf(Object.assign(none, ...facts));
    assert.equal([verdict.do, verdict.kind ?? []].flat().join(" "), expected);
  });
}

test("ticks, spaces and the marks of a title are no change of text", () => {
  const digest = wordingOf("Fix __init__\n\n- [ ] a\n1. [ ] b");
  assert.equal(wordingOf("Fix init\n\nAs written: Fix __init__\n\n- [x]  a\n1. [X] b\n"), digest);
  assert.notEqual(wordingOf("Fix __init__\n\n- [ ] a\n1. [ ] b\n- [ ] c"), digest);
});

test("a landing that has recorded only its title has an unchanged text", () => {
  const recorded = ["559aead08264"];
  assert.ok(matches(recorded, { title: "A", wording: "new" }));
  assert.ok(!matches(recorded, { title: "B", wording: "new" }));
  assert.ok(!matches([...recorded, "old"], { title: "A", wording: "new" }));
});

test("the history follows merges, reverts, their reverts and force-pushes", () => {
  const dir = tempDir();
  git(dir, "init", "-q", "-b", "main");
  function land(id) {
    write(dir, id, id);
    git(dir, "add", "-A");
    git(dir, "commit", "-qm", `Do ${id}\n\nJob-Stamp: ${id}0\nJob-Id: ${id}\nJob-Digest: 1`);
  }
  let known = NO_HISTORY;
  function standing() {
    const repository = openRepository(dir);
    known = historyAt(repository, repository.head().oid, known);
    repository.close();
    const landings = landingsIn(known);
    return landings.filter(({ isUndone }) => !isUndone).map(({ id }) => id).sort().join("");
  }

  land("a");
  git(dir, "switch", "-qc", "night");
  land("b");
  land("c");
  git(dir, "switch", "-q", "main");
  git(dir, "merge", "--no-ff", "-qm", "Merge", "night");
  assert.equal(standing(), "abc");
  git(dir, "revert", "--no-edit", "-m", "1", "HEAD");
  assert.equal(standing(), "a");
  git(dir, "revert", "--no-edit", "HEAD");
  assert.equal(standing(), "abc");
  git(dir, "revert", "--no-edit", "night");
  assert.equal(standing(), "ab");
  git(dir, "cherry-pick", "night");
  assert.equal(standing(), "abc");
  git(dir, "reset", "-q", "--hard", "night~2");
  assert.equal(standing(), "a");
});

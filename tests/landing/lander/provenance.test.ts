/** The decisions about what a ticket adds. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { classify, verdictOn } from "../../../src/landing/integrate/provenance/classify.ts";

const original = (oid, evidence, isExact, isAncestor = false) => ({
  oid,
  evidence,
  isExact,
  isAncestor,
});
const sameChange = original("a", "fingerprint", true);
const otherChange = original("b", "fingerprint", false);
const sameFile = { ...otherChange, sharesPath: true };
const rebased = original("c", "record", true);
const edited = original("d", "record", false);

for (
  const [name, facts, kind, from] of [
    ["nothing is known", {}, "new"],
    ["it was squashed", { landing: "stands" }, "landed"],
    ["its squash was reverted", { landing: "reverted" }, "reverted"],
    ["it was removed", { isRemoved: true }, "removed"],
    ["it was removed and landed again", { isRemoved: true, landing: "stands" }, "landed"],
    ["it was removed and waits", { isRemoved: true, isWaiting: true }, "removed"],
    ["it was removed and cherry-picked", { isRemoved: true, isPicked: true }, "removed"],
    ["its original was removed", { isRemoved: true, originals: [sameChange] }, "removed"],
    ["it amends a removed commit", { isRemoved: true, amendsRemoved: "r" }, "removed", "r"],
    ["it waits", { isWaiting: true }, "waiting"],
    ["it waits, and its original landed", { isWaiting: true, originals: [rebased] }, "copy", "c"],
    ["fingerprint and change are the same", { originals: [sameChange] }, "copy", "a"],
    ["only the fingerprint is the same", { originals: [otherChange] }, "new"],
    ["it has the fingerprint and a path in common", { originals: [sameFile] }, "new"],
    ["it was also rewritten", { isRewritten: true, originals: [sameFile] }, "look-alike"],
    [
      "its landed twin was rewritten",
      { originals: [{ ...sameFile, isRevised: true }] },
      "look-alike",
    ],
    [
      "it was rewritten, but has other paths",
      { isRewritten: true, originals: [otherChange] },
      "new",
    ],
    [
      "it was picked and edited",
      { isRewritten: true, isPicked: true, originals: [sameFile] },
      "new",
    ],
    ["the reflog shows a rebase", { originals: [rebased] }, "copy", "c"],
    ["the reflog shows an edit", { originals: [edited] }, "amended", "d"],
    ["one of two originals is exact", { originals: [edited, sameChange] }, "copy", "a"],
    ["it is on top of its original", { originals: [original("e", "record", true, true)] }, "new"],
    [
      "a rebase replayed its original",
      { originals: [{ ...edited, isAncestor: true, isReplayed: true }] },
      "amended",
      "d",
    ],
    ["it was cherry-picked", { isPicked: true, originals: [sameChange] }, "new"],
    ["a cherry-pick landed and was rebased", { isPicked: true, originals: [rebased] }, "copy", "c"],
    ["git merged a squash", { isWrongMerge: true }, "wrong-merge"],
  ]
) {
  test(`${name}: ${kind}`, () => {
    assert.deepEqual(classify(facts), from ? { kind, original: from } : { kind });
  });
}

for (
  const [kinds, restores, verdict] of [
    [[], false, "sound"],
    [["landed", "reverted", "waiting", "new"], false, "sound"],
    [["copy", "new"], false, "compare"],
    [["copy", "amended"], false, "rebuild"],
    [["look-alike", "new"], false, "rebuild"],
    [["removed", "new"], false, "rebuild"],
    [["new", "wrong-merge"], false, "rebuild"],
    [["removed", "copy"], true, "sound"],
  ]
) {
  test(`[${kinds}]${restores ? " with --restore" : ""}: ${verdict}`, () => {
    assert.equal(verdictOn(kinds, restores), verdict);
  });
}

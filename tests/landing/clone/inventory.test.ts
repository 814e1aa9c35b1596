/** The pure decisions over an inventory of HEAD. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  baseBranch,
  carriedTasks,
  doubtAboutUpstream,
  possibleBranches,
  targetOf,
} from "../../../src/landing/clone/inventory/target.ts";
import {
  isMergedByName,
  isOnlyRead,
  leftToSubmit,
  wereCheckedOut,
} from "../../../src/landing/clone/inventory/unsubmitted.ts";
import { isReleaseName } from "../../../src/landing/clone/inventory/upstream.ts";
import { claims, commit, held } from "./inventory.ts";

test("a flag wins over a line, a line over the configuration, and that over tasks", () => {
  const continued = { label: "task 1", branch: "task", rival: null };
  const torn = { line: "line", rivalOfLine: "main" };
  for (
    const [facts, given, expected] of [
      [{}, {}, null],
      [{ line: "line", continued }, { branch: "flag", isNamed: true }, "flag"],
      [{ line: "line", continued }, { branch: "config" }, "line"],
      [torn, { branch: "line" }, "line"],
      [torn, {}, ["main", "line"]],
      [torn, { about: "number" }, "line"],
      [torn, { about: "number", branch: "config" }, "config"],
      [{ continued }, { branch: "config" }, "config"],
      [{ continued }, {}, "task"],
      [{ continued }, { about: "rest" }, null],
      [{ continued: { ...continued, rival: "dev" } }, {}, ["dev", "task"]],
      [{ held: [held()], usual: "config" }, { branch: "config" }, ["release", "config"]],
      [{ held: [held({ hasHome: true })] }, {}, ["main", "release"]],
      [{ held: [held()] }, { about: "worktree" }, null],
      [{ held: [held()], tracked: "main" }, {}, null],
      [{ held: [held()], tracked: "release" }, {}, null],
      [{ held: [held()], tracked: "release", isDefaultNamed: true }, {}, ["release", "main"]],
      [{ held: [held({ hasHome: true, arrival: "merge" })] }, {}, null],
      [{ held: [held({ isCovered: true }), held({ isOwn: false })] }, {}, null],
    ]
  ) {
    const target = targetOf(claims(facts), {
      branch: null,
      isNamed: false,
      about: "commit",
      ...given,
    });
    assert.deepEqual(target.branches ?? target.branch, expected, JSON.stringify([facts, given]));
  }
});

for (
  const [situation, facts, task, isDelivered] of [
    ["was committed on the local main", { tracked: "main" }, {}, true],
    ["was checked out", {}, {}, true],
    [
      "was pulled into its own branch",
      { tracked: "release" },
      { arrival: "merge", hasHome: true },
      true,
    ],
    ["was fast-forwarded to on a detached HEAD", {}, { arrival: "fast-forward" }, true],
    [
      "was fast-forwarded to on the local main",
      { tracked: "main" },
      { arrival: "fast-forward" },
      false,
    ],
    ["was merged into work on main", {}, { arrival: "merge", hasHome: true }, false],
    ["was merged into a line", { line: "next" }, { arrival: "merge" }, false],
  ]
) {
  test(`a hotfix that ${situation} is ${isDelivered ? "done" : "left to submit"}`, () => {
    const all = claims({ served: ["release"], held: [held(task)], ...facts });
    assert.equal(possibleBranches(all).includes("release"), isDelivered);
    assert.equal(carriedTasks(all).length > 0, isDelivered);
  });
}

test("a tracked branch is in doubt unless it is the clone's own feature branch", () => {
  const BOTH = ["other", "main"];
  for (
    const [upstream, origin, expected, about = "commit"] of [
      [{ beganHere: true }, {}, undefined],
      [{ beganHere: true }, { isNamed: true }, undefined],
      [{}, { isNamed: true }, BOTH],
      [{ isSettled: true }, { upstreamHasQueue: true }, BOTH],
      [{ isSettled: true, hasOthersWork: true }, {}, BOTH],
      [{ hasOthersWork: true }, { usualHasUpstream: true }, undefined],
      [{ hasOthersWork: true, looksLikeRelease: true }, { usualHasUpstream: true }, BOTH],
      [{ beganHere: true, looksLikeRelease: true }, {}, BOTH],
      [{ looksLikeRelease: true }, {}, undefined, "number"],
      [{ looksLikeRelease: true }, { hasUpstream: false }, undefined],
      [{}, {}, undefined],
      [{ looksLikeRelease: true, isSettled: true }, {}, undefined],
      [{}, { hasUpstream: false, hasLostWork: true }, ["main"]],
    ]
  ) {
    const facts = { usual: "main", hasUsual: true, hasUpstream: true, ...origin };
    const doubt = doubtAboutUpstream({ name: "other", ...upstream }, facts, about);
    assert.deepEqual(doubt?.branches, expected, JSON.stringify([upstream, origin]));
  }
});

test("a feature is not named like a release because it has such a word", () => {
  const releases =
    "release release-1 release/next releases/v2 rel_1_2 support/1.x maint-1.2 lts stable prod production 7-1-stable v2 1.2.x";
  const features =
    "release-notes stable-sort PROD-482 support-utf8 fix/release-1 hotfix/1.2 123 v2-api";
  assert.deepEqual(releases.split(" ").filter((name) => !isReleaseName(name)), []);
  assert.deepEqual(features.split(" ").filter(isReleaseName), []);
});

test("a draft returns to its line, its top task's branch, or the fetched branch that it tracks", () => {
  const tracked = "topic";
  assert.equal(baseBranch(claims({ line: "next", tracked }), { branch: "x" }, () => true), "next");
  assert.equal(baseBranch(claims({ tracked }), { branch: "release" }, () => true), "release");
  assert.equal(baseBranch(claims({ tracked }), undefined, () => true), "topic");
  assert.equal(baseBranch(claims({ tracked }), undefined, () => false), "main");
});

const work = (head, ...gaps) => ({
  head: { isFetched: false, isOnOriginHead: false, isMergedHere: false, ...head },
  gaps: gaps.map((commits) => ({ commits })),
});
const theirs = commit("theirs", { source: "fetched" });

test("what is left is judged for the branch that lacks the least", () => {
  const left = (...args) => leftToSubmit(...args).map(({ oid }) => oid);
  const [own, queued] = [commit("own"), commit("queued", { isSubmitted: true })];
  assert.deepEqual(left(work({}, [theirs, queued, own], [queued, own])), ["own"]);
  assert.deepEqual(left(work({}, [theirs], [queued, queued])), []);
  assert.deepEqual(left({ ...work({}, []), releaseGap: { commits: [own] } }), ["own"]);
  assert.deepEqual(left({ ...work({}, [own]), releaseGap: { commits: [] } }), ["own"]);
  assert.deepEqual(left(work({ isOnOriginHead: true }, [theirs])), []);
  assert.deepEqual(left(work({ isOnOriginHead: true }, [theirs]), true), ["theirs"]);
  assert.deepEqual(left(work({ isOnOriginHead: true, isMergedHere: true }, [theirs])), ["theirs"]);
});

test("only unchanged work of others may be left without a draft", () => {
  assert.ok(isOnlyRead(work({ isFetched: true }, [theirs])));
  assert.ok(!isOnlyRead(work({ isFetched: true, isMergedHere: true }, [theirs])));
  assert.ok(!isOnlyRead(work({ isFetched: true }, [{ ...theirs, isByUser: true }])));
  assert.ok(!isOnlyRead(work({}, [theirs, commit("rebased", { isByUser: false })])));
});

test("fetched commits were checked out unless a merge has brought them, or the agent has added one", () => {
  const read = (facts = {}) => commit("read", { source: "fetched", wasCheckedOut: true, ...facts });
  assert.ok(wereCheckedOut([read(), theirs]));
  assert.ok(wereCheckedOut([read({ isFetched: false })]));
  assert.ok(!wereCheckedOut([theirs]));
  assert.ok(!wereCheckedOut([read({ merges: [{ by: "name" }] })]));
  assert.ok(!wereCheckedOut([read(), commit("own")]));
});

test("a merge names commits unless it only catches up", () => {
  const merged = (merge, facts = {}) => commit("a", { merges: [merge], ...facts });
  assert.ok(isMergedByName(merged({ by: "name" })));
  assert.ok(!isMergedByName(merged({ by: "name" }, { isOnUsual: true })));
  assert.ok(!isMergedByName(merged({ by: "sync" })));
  assert.ok(!isMergedByName(merged({ by: "pull", branch: "topic" })));
  assert.ok(isMergedByName(merged({ by: "pull", branch: "topic" }), ["topic"]));
});

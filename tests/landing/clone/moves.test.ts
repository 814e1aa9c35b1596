/** Reads the reflogs that real git has written. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { openRepository } from "../../../src/git/repository/repository.ts";
import {
  destinationOf,
  isMadeBy,
  pullOf,
  readMoves,
  wasCreatedByPush,
} from "../../../src/landing/integrate/provenance/moves.ts";
import { rewrittenCommits } from "../../../src/landing/integrate/provenance/reflog.ts";
import { commit, git, gitEnv, makeRepo, tempDir } from "../../helpers/git.ts";

function setUp() {
  const origin = makeRepo();
  commit(origin, "Start", { start: "" });
  const dir = join(tempDir(), "clone");
  git(origin, "clone", "-q", origin, dir);
  const clone = openRepository(dir);
  /** Returns the moves of `ref` that the script has added, oldest first. */
  function run(script, ref = "HEAD") {
    const before = readMoves(clone, ref).length;
    const helpers = `save() { touch "$1"; git add -A; git commit -qm "$1"; }
      theirs() { (cd ${origin}; save "$1"); }`;
    const result = spawnSync("sh", ["-ec", `${helpers}\n${script}`], { cwd: dir, env: gitEnv() });
    assert.equal(result.status, 0, String(result.stderr));
    return readMoves(clone, ref).toReversed().slice(before);
  }
  return { url: `file://${origin}`, clone, run };
}

test("a subject that looks like a command is still a commit", () => {
  const { clone, run } = setUp();
  assert.equal(readMoves(clone)[0].is, "clone");
  const moves = run(`save 'pull (start): FETCH_HEAD'; git commit -q --amend -m 'reset: x'
    git revert --no-edit HEAD; git cherry-pick HEAD~`);
  assert.deepEqual(moves.map(({ is, kind }) => kind ?? is), [
    "plain",
    "amend",
    "revert",
    "cherry-pick",
  ]);
  assert.ok(moves.every((move) => isMadeBy(move) && destinationOf(move) === undefined));
});

test("a checkout, a reset and a new branch name where they went", () => {
  const { clone, run } = setUp();
  const [checkout, , reset] = run(
    "git checkout -qb topic origin/main; save a; git reset -q --hard HEAD~1",
  );
  assert.deepEqual([checkout.is, checkout.from, checkout.to], ["checkout", "main", "topic"]);
  assert.deepEqual([reset.is, reset.to], ["reset", "HEAD~1"]);
  assert.equal(destinationOf(readMoves(clone, "refs/heads/topic").at(-1)), "origin/main");
});

test("a pull names its remote and branch, whatever its options", () => {
  const { url, run } = setUp();
  const pulls = [
    ["", undefined, undefined],
    ["origin", "origin", undefined],
    ["-X ours origin main -q", "origin", "main"],
    [`${url} main:refs/theirs`, url, "main:refs/theirs"],
  ];
  for (const [i, [args, remote, branch]] of pulls.entries()) {
    const [move] = run(`theirs t${i}; git pull --no-rebase --no-edit ${args}; save m${i}`);
    assert.deepEqual(pullOf(move), { remote, branch });
    assert.deepEqual([move.by, isMadeBy(move)], i === 0 ? ["fast-forward", false] : ["git", true]);
  }
});

test("a pull from a URL rebases as any other does", () => {
  const { url, clone, run } = setUp();
  const [made, ...steps] = run(`save mine; theirs other; git pull -q --rebase ${url} main`);
  assert.deepEqual(steps.map(({ step }) => step), ["start", "pick", "finish"]);
  assert.deepEqual([steps[1].text, steps[2].branch], ["mine", "refs/heads/main"]);
  assert.equal(readMoves(clone, "refs/heads/main")[0].onto, steps[0].new);
  assert.deepEqual([...rewrittenCommits(clone, clone.head().oid, steps[0].new)], [made.new]);
});

test("a remote-tracking ref tells pushes from fetches", () => {
  const { url, clone, run } = setUp();
  const ref = "refs/remotes/origin/topic";
  const moves = run(
    `save a; git push -q origin HEAD:topic
    git push -qf ${url} HEAD~:topic; git pull -q --no-rebase origin topic
    git push -q ${url} HEAD:topic; git fetch -q`,
    ref,
  );
  assert.deepEqual(moves.map(({ is, isForced }) => [is, isForced]), [
    ["push", undefined],
    ["fetch", true],
    ["fetch", false],
  ]);
  assert.ok(wasCreatedByPush(readMoves(clone, ref)));
  assert.ok(!wasCreatedByPush(readMoves(clone, "refs/remotes/origin/main")));
});

test("a reflog is parsed again only after it has changed", () => {
  const { clone, run } = setUp();
  assert.equal(readMoves(clone), readMoves(clone));
  assert.equal(run("save a").length, 1);
  run("git reflog expire --expire=now --all");
  assert.deepEqual(readMoves(clone), []);
});

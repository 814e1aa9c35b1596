/** The gate on real resets, and the commits that replace others after one. It finds both in the reflog. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { commitsBetween } from "../../../src/git/history/history.ts";
import { openRepository } from "../../../src/git/repository/repository.ts";
import { amendedVersions } from "../../../src/landing/integrate/provenance/later-versions.ts";
import { resetsOntoNewerTip } from "../../../src/landing/integrate/provenance/resets.ts";
import { checkRebases } from "../../../src/merge/gate/rebases.ts";
import { gitEnv, makeRepo } from "../../helpers/git.ts";

const START = `
  save() { git add -A; git commit -qm "\${1:-Work}"; }
  edit() { sed -i "$1" app; }
  printf '%s\\n' 'limit 10' a b c d 'return page' > app; save Start; git branch work`;
const WITH_FILE = "edit s/10/20/; echo helper > helper";
const IN_ONE_FILE = "edit 's/10/20/; s/page/escaped/'";

function cloneAfter(landing, script) {
  const cwd = makeRepo();
  const all = `${START}\n${landing}; save Theirs; git checkout -q work; ${script}`;
  const run = spawnSync("sh", ["-ec", all], { cwd, env: gitEnv(), encoding: "utf8" });
  assert.equal(run.status, 0, run.stderr);
  const clone = openRepository(cwd);
  return { clone, tip: clone.refs.get("refs/heads/main"), candidate: clone.head().oid };
}

function judge(landing, script) {
  const { clone, ...request } = cloneAfter(landing, script);
  return checkRebases(clone.objects, request, [], resetsOntoNewerTip(clone));
}

const OWN = "edit 's/limit .*/limit 30/'";
const LOSSES = {
  "a soft reset": [WITH_FILE, `${OWN}; save; git reset --soft main; save`],
  "a mixed reset of uncommitted work": [WITH_FILE, `${OWN}; git reset main; save`],
  "a reset and a new branch": [WITH_FILE, `${OWN}; git reset main; git checkout -b new; save`],
  "a reset and an amend": [WITH_FILE, `${OWN}; git reset main; save; git commit --amend -m Other`],
  "a reset that restores no whole file": [IN_ONE_FILE, `${OWN}; save; git reset main; save`],
  "a reset with a file that looks like the landing's": [
    WITH_FILE,
    "echo helper > mine; save; git reset main; save",
  ],
  "a reset without own changes": [WITH_FILE, "git reset --soft main; save"],
};
for (const [name, [landing, script]] of Object.entries(LOSSES)) {
  test(`the gate finds the lost landing after ${name}`, () =>
    assert.match(judge(landing, script).report, /everything in \w+ \("Theirs"\)/));
}

const ORDINARY = {
  "a follow-up after a merge": `git merge main; ${OWN}; rm helper; save`,
  "a squash of such a follow-up": `git merge main; ${OWN}; rm helper; save; git reset main; save`,
  "a new task after a hard reset": `git reset --hard main; ${OWN}; save`,
  "a follow-up of that task": `git reset --hard main; ${OWN}; save; rm helper; save`,
  "a rename after a hard reset": `git reset --hard main; ${OWN}; mv helper tool; save`,
  "a repaired reset": `${OWN}; git reset main; save; git checkout main helper; save`,
};
for (const [name, script] of Object.entries(ORDINARY)) {
  test(`${name} passes`, () => assert.deepEqual(judge(WITH_FILE, script), { ok: true }));
}

test("a reset that brought another landing's file did not keep the old files", () => {
  const { clone } = cloneAfter(
    `echo other > other; save Other; ${WITH_FILE}`,
    `git reset --hard main; ${OWN}; rm helper; save`,
  );
  assert.deepEqual(resetsOntoNewerTip(clone), []);
});

test("the deletion of a landing's only file passes after a hard reset", () =>
  assert.deepEqual(judge("echo oops > stray", "git reset --hard main; rm stray; save"), {
    ok: true,
  }));

const RECOMMITS = {
  "without a file": ["git reset --soft HEAD~; git rm -f debug; save Other", 1],
  "under its subject": ["git reset --hard HEAD~; echo 2 > cart; save Cart", 1],
  "as other work": ["git reset --hard HEAD~; echo 2 > cart; save Other", 0],
};
for (const [name, [script, count]] of Object.entries(RECOMMITS)) {
  test(`a lower commit that is made again ${name} has ${count} later versions`, () => {
    const { clone, tip, candidate } = cloneAfter(
      WITH_FILE,
      `echo 1 > cart; echo 1 > debug; save Cart; git checkout -b upper; echo 1 > pay; save Pay
      git checkout work; ${script}; git checkout upper`,
    );
    assert.equal(amendedVersions(clone, commitsBetween(clone.objects, tip, candidate)).size, count);
  });
}

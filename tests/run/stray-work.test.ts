/** Which leftovers of git count as work that a job's task would lack. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { inClone } from "../../src/run/clone/clones.ts";
import { workOutsideHead } from "../../src/run/clone/stray-work.ts";
import { gitEnv, makeRepo } from "../helpers/git.ts";

function straysAfter(script: string): string[] {
  const cwd = makeRepo();
  const start = 'save() { echo $2 > $1; git add -A; git commit -qm "$1 $2" $3; }; save f 0';
  execFileSync("sh", ["-ec", `${start}; ${script}`], { cwd, env: gitEnv(), stdio: "pipe" });
  return inClone(cwd, (clone) => workOutsideHead(clone, null));
}

const SIDE = "git checkout -b side; save f 1; save g 1; git checkout -";
const STASH = "echo 1 > f; echo 1 > new; git stash -u";

const STORIES: Record<string, [script: string, ...strays: string[]]> = {
  "a squash that is not committed": [`${SIDE}; git merge --squash side`],
  "a squash with later edits": [`${SIDE}; git merge --squash side; git commit -m All; save f 2`],
  "a backup before an amend": ["save f 1; git branch backup; save f 2 --amend"],
  "a backup before a rebase": [
    `${SIDE}; save f 2; git branch backup; git rebase -X ours side --empty=keep`,
  ],
  "an applied stash": [`${STASH}; git stash apply; echo 1 > more`],
  "half of a branch": [`${SIDE}; git cherry-pick side`, "the branch side"],
  "a branch that conflicts": [`${SIDE}; save g 1; save f 2`, "the branch side"],
  "a branch that was reset away": [
    "save f 1; git branch side; git reset --hard HEAD~; save g 1",
    "the branch side",
  ],
  "a stash without its untracked file": [`${STASH}; git stash apply; rm new`, "the stash"],
  "a stash below an applied one": [`echo 2 > f; git stash; ${STASH}; git stash apply`, "the stash"],
};

for (const [name, [script, ...strays]] of Object.entries(STORIES)) {
  test(`${name} is ${strays.length > 0 ? "" : "no "}stray work`, () => {
    assert.deepEqual(straysAfter(script), strays);
  });
}

/** The lower of two stacked branches is amended to drop a file. The upper one still has the old commit. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { withWorld } from "../submit/world.ts";

const STACK = `git checkout -qb lower; save Library lib debug; git tag old
  git checkout -qb upper; save Page page; git checkout -q lower`;
const AMEND = "git rm -q debug; git commit -q --amend --no-edit";
/** Without a reflog, only its later date tells an amended commit from the first version. */
const amendAfter = (seconds) =>
  `(export GIT_COMMITTER_DATE="$(($(git log -1 --format=%at) + ${seconds})) +0000"; ${AMEND})`;
const LOSE_REFLOGS = "git reflog expire --expire=all --all";
const LAND = "agentq submit; git fetch -q";
const UPPER = "git checkout -q upper";
const REBASE = `${UPPER}; git rebase origin/main`;
const MOVE_MAIN = `git checkout -q main; git commit -q --allow-empty -m Other; git push -q
  git checkout -q lower; git rebase main`;
const IN_WORKTREE = `${UPPER}; git worktree add ~/lower lower; (cd ~/lower; ${AMEND}; ${LAND})`;

function story(method, script, body) {
  return withWorld(async (world) => {
    await world.ada(`sed -i 's/"method": "[a-z]*"/"method": "${method}"/' agentq.json
      grep -q '"${method}"' agentq.json; git commit -qam Method --allow-empty; git push -q
      ${STACK}; ${script}`);
    await body({ ...world, files: () => world.files().filter((name) => name !== "agentq.json") });
  });
}

const STOPPED = {
  "was rebased": ["squash", `${AMEND}; ${LAND}; ${REBASE}`],
  "was not rebased, after a look at the old commit": [
    "merge",
    `${AMEND}; git commit --amend -m Lib; ${LAND}; git checkout -q old; ${UPPER}`,
  ],
  "is behind a lower one that was rebased before and after the amend": [
    "rebase",
    `${MOVE_MAIN}; ${AMEND}; ${MOVE_MAIN}; ${LAND}; ${UPPER}`,
  ],
  "missed a fixup": [
    "squash",
    `git rm -q debug; git commit --fixup HEAD; git rebase -i --autosquash main; ${LAND}; ${UPPER}`,
  ],
  "missed an amend in a removed worktree": [
    "squash",
    `${IN_WORKTREE}; git worktree remove --force ~/lower`,
  ],
};
for (const [name, [method, script]] of Object.entries(STOPPED)) {
  test(`an upper branch that ${name} lands without the dropped file (${method})`, () =>
    story(method, script, async ({ ada, files }) => {
      const sentence = /"Library" was replaced by an amended version that has landed/;
      const text = await ada("agentq submit", 1);
      assert.match(text, sentence);
      const synced = await ada(/Run (agentq sync),/.exec(text)[1]);
      assert.match(synced, sentence);
      assert.match(synced, /changes to debug are left out/);
      await ada("agentq submit");
      assert.deepEqual(files(), ["lib", "page"]);
    }));
}

test("the hint's other command lands the dropped file on purpose", () =>
  story("squash", IN_WORKTREE, async ({ ada, files }) => {
    await ada(/after all, run (.*) instead/.exec(await ada("agentq submit", 1))[1]);
    assert.deepEqual(files(), ["debug", "lib", "page"]);
  }));

test("the command that sync prints brings the dropped file back", () =>
  story("squash", `${AMEND}; ${LAND}; ${UPPER}`, async ({ ada, files }) => {
    const command = /bring them back, run (.*)/.exec(await ada("agentq sync"))[1];
    await ada(`mkdir sub; (cd sub; ${command}); agentq submit -m Page`);
    assert.deepEqual(files(), ["debug", "lib", "page"]);
  }));

const ANSWERS = {
  "amended version": ["lib", "page"],
  "after all": ["debug", "lib", "page"],
};
for (const [answer, expected] of Object.entries(ANSWERS)) {
  test(`an upper branch that goes first gets a question, and "${answer}" works`, () =>
    story("squash", `${AMEND}; ${UPPER}`, async ({ ada, files }) => {
      const text = await ada("agentq submit", 1);
      assert.match(text, /"Library".* changes to debug/);
      await ada(new RegExp(`${answer}, run (.*)`).exec(text)[1]);
      assert.deepEqual(files(), expected);
    }));
}

test("an upper branch that is ahead of the lower one's base lands the amended version first", () =>
  story(
    "squash",
    `${AMEND}; git checkout -q main; save Other other; git push -q; ${REBASE}`,
    async ({ ada, files }) => {
      await ada(/amended version, run (.*)/.exec(await ada("agentq submit", 1))[1]);
      assert.deepEqual(files(), ["lib", "other", "page"]);
    },
  ));

const UNSTOPPED = {
  "a split that has not landed": [
    `${AMEND}; git checkout old debug; git commit -qm Debug; ${UPPER}`,
    ["debug", "lib", "page"],
  ],
  "an amend that only added a line, and has not landed": [
    `echo more >> lib; git commit -a --amend --no-edit; ${UPPER}`,
    ["debug", "lib", "page"],
  ],
  "an amend that only added a file, and has not landed": [
    `touch more; git add more; git commit --amend --no-edit; ${UPPER}`,
    ["debug", "lib", "page"],
  ],
  "an amend that another worktree has undone": [
    `${UPPER}; git worktree add ~/lower lower; (cd ~/lower; ${AMEND}; git reset --hard old)`,
    ["debug", "lib", "page"],
  ],
  "an amend of the message": [
    `git commit --amend -m Lib; ${LAND}; ${UPPER}`,
    ["debug", "lib", "page"],
  ],
  "a rebase with --onto": [
    `${AMEND}; ${LAND}; git rebase --onto origin/main old upper`,
    ["lib", "page"],
  ],
  "the loss of the reflogs": [
    `${amendAfter(0)}; ${LAND}; ${UPPER}; ${LOSE_REFLOGS}; agentq sync`,
    ["debug", "lib", "page"],
  ],
};
for (const [name, [script, expected]] of Object.entries(UNSTOPPED)) {
  test(`after ${name}, the branch lands as it is`, () =>
    story("squash", script, async ({ ada, files }) => {
      await ada("agentq submit");
      assert.deepEqual(files(), expected);
    }));
}

test("after the loss of the reflogs, sync asks about an amend with a later date", () =>
  story(
    "squash",
    `${amendAfter(1)}; ${LAND}; ${UPPER}; ${LOSE_REFLOGS}`,
    async ({ ada, files }) => {
      await ada(/your other commits, run (.*)/.exec(await ada("agentq sync", 1))[1]);
      assert.deepEqual(files(), ["debug", "lib", "page"]);
    },
  ));

test("after a reset that undoes a landed amend, sync asks, and its hint lands the branch as it is", () =>
  story(
    "squash",
    `${amendAfter(1)}; ${LAND}; git reset --hard old; save More more`,
    async ({ ada, files }) => {
      await ada(/your other commits, run (.*)/.exec(await ada("agentq sync", 1))[1]);
      assert.deepEqual(files(), ["debug", "lib", "more"]);
    },
  ));

test("the first hint leaves out an amend that another worktree has not submitted", () =>
  story(
    "squash",
    `${UPPER}; git worktree add ~/lower lower; (cd ~/lower; touch half; git add half; ${AMEND})`,
    async ({ ada, files }) => {
      await ada(/agentq (?:sync|submit).*|git rebase.*/.exec(await ada("agentq submit", 1))[0]);
      assert.deepEqual(files(), ["page"]);
      await ada("cd ~/lower; agentq submit");
      assert.deepEqual(files(), ["half", "lib", "page"]);
    },
  ));

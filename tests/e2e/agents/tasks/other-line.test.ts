/** After work for a release, a detached checkout of other work must not go to that release. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { git } from "../../../helpers/git.ts";
import { withWorld } from "../../submit/world.ts";

const HOTFIX = `git push -q origin origin/main:refs/heads/release
  agentq start --branch release; save Hotfix fix; agentq submit --no-wait`;
const QUEUED = "save One one; agentq submit --no-wait; git tag one";

const WAYS = {
  "a waiting task, after start": `${QUEUED}; ${HOTFIX}; agentq start`,
  "a waiting task, straight from the release": `${QUEUED}; ${HOTFIX}`,
};

for (const [name, script] of Object.entries(WAYS)) {
  test(`submit asks for the branch on ${name}`, () =>
    withWorld(async ({ ada, origin, titles }) => {
      await ada(`${script}; git switch -q --detach one; save Two two`);
      const { error } = await ada.json("submit");
      assert.deepEqual(error.details.branches, ["main", "release"]);
      await ada(`agentq submit --no-wait ${/--branch \w+/.exec(error.hint)}`);
      await ada("save Three three; agentq submit --no-wait; agentq wait");
      assert.deepEqual(titles(), ["One", "Two", "Three"]);
      assert.equal(git(origin, "log", "--format=%s", "release"), "Hotfix\nStart");
    }));
}

test("submit asks for the branch on commits that only the local main has", () =>
  withWorld(async ({ ada }) => {
    await ada(`save One one; ${HOTFIX}; git switch -q --detach main; save Two two`);
    assert.deepEqual((await ada.json("submit")).error.details.branches, ["main", "release"]);
  }));

test("a return to the hotfix continues its line", () =>
  withWorld(async ({ ada, origin, titles }) => {
    await ada(`${QUEUED}; ${HOTFIX}; git tag fix; agentq start; git switch -q --detach fix`);
    await ada("save More more; agentq submit --no-wait; agentq wait");
    assert.deepEqual(titles(), ["One"]);
    assert.equal(git(origin, "log", "--format=%s", "release"), "More\nHotfix\nStart");
  }));

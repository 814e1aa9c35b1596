/** A clone that has only the branch which a platform has made for its task. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { withWorld } from "./world.ts";

const shallowCloneOf = (branch) =>
  `git clone -q --depth 1 -b ${branch} $(git remote get-url origin) ~/${branch}; cd ~/${branch}`;

test("a shallow clone of a branch is asked only if that branch has commits of its own", () =>
  withWorld(async ({ ada, ben, files }) => {
    await ben("git push -q origin main:task; save Other other; git push -q");
    await ben("save Unfinished unfinished; git push -q origin main:redesign");
    const submit = "echo 1 > one; agentq submit -m One";
    const asked = await ada(`${shallowCloneOf("redesign")}; ${submit}`, 64);
    assert.match(asked, /commits from other clones/);
    await ada(`${shallowCloneOf("task")}; ${submit}; echo 2 > two; agentq submit -m Two`);
    assert.deepEqual(files(), ["one", "other", "two"]);
  }));

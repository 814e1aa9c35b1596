/** Commits that belong to another branch go to the default one only if the agent says so. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { withWorld } from "./world.ts";

const firstCommand = (text: string): string => /agentq (?:submit|wait|start|sync).*/.exec(text)[0];

test("no first hint lands a branch that was checked out for a review", () =>
  withWorld(async ({ ada, ben, files }) => {
    await ada("git switch -c topic; save Draft draft; git push origin topic");
    await ben("git config user.email ada@example.com; git fetch");
    for (const checkout of ["git switch --detach origin/topic", "git switch topic"]) {
      await ben(checkout);
      await ben(firstCommand(await ben("agentq wait", 1)));
      await ben(firstCommand((await ben.json("submit")).error.hint));
    }
    await ben("git switch --detach origin/topic; save Own own");
    await ben(firstCommand(await ben("agentq submit --branch main", 1)));
    assert.deepEqual(files(), ["own"]);
  }));

test("a fix on the clone's own release branch needs its branch, and a pushed feature does not", () =>
  withWorld(async ({ ada, files }) => {
    const branchesAfter = async (script) => {
      await ada(`${script}; save Fix fix`);
      return (await ada.json("submit")).error.details.branches;
    };
    const cut = (name) => `git switch -c ${name} main; save Pin pin; git push -u origin ${name}`;
    await ada("git tag v0.9");
    assert.deepEqual(await branchesAfter(cut("release-1")), ["release-1", "main"]);
    assert.deepEqual(await branchesAfter(`${cut("bionic")}; git tag -am x v1.0`), [
      "bionic",
      "main",
    ]);
    await ada("git switch -c search main; save One one; git push -u origin search");
    await ada("save Two two; agentq submit");
    assert.deepEqual(files(), ["one", "two"]);
  }));

test("a session's branch, which a service has made, gets no question", () =>
  withWorld(async ({ ada, ben, files }) => {
    await ada("git push origin main:session");
    await ben("git fetch; git switch session; save One one");
    await ben("agentq submit; save Two two; agentq submit; agentq wait");
    assert.deepEqual(files(), ["one", "two"]);
  }));

test("the user's own branch is led to land after a checkout, if the call names its target", () =>
  withWorld(async ({ ada, ben, files }) => {
    await ada("git switch -c task; save Half half; git push origin task");
    await ben("git config user.name Ada; git config user.email ada@example.com; git fetch");
    await ben(firstCommand(await ben("git switch task; agentq submit --branch main", 1)));
    assert.deepEqual(files(), ["half"]);
  }));

test("a new clone of a task's branch is led to land it", () =>
  withWorld(async ({ ada, files }) => {
    await ada(`git switch -c task; save Half half; git push origin task
      git clone -b task -c user.name=Ada -c user.email=ada@example.com $(git remote get-url origin) ~/new`);
    assert.match(firstCommand(await ada("cd ~/new; agentq wait", 1)), /^agentq submit/);
    const question = await ada("cd ~/new; agentq submit --branch main", 1);
    await ada(`cd ~/new; ${firstCommand(question)}`);
    assert.deepEqual(files(), ["half"]);
  }));

/** A rebuild with a conflict combines commits. A task that was given up is still found in the result. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { withWorld } from "./world.ts";

/** Leaves Ada with one commit that holds her cancelled task and whatever `later` commits. */
async function combine({ ada, ben }, later, message = "") {
  await ada(`seq 20 > list; save List; agentq submit
    save Draft draft; git tag draft
    sed -i 1cRelease list; save Release version notes; agentq submit --no-wait; agentq cancel 1
    ${later}`);
  await ben("git pull; save Theirs version; git push");
  await ada("agentq sync --set-aside draft", 1);
  await ada(`printf 'Theirs\\nRelease\\n' > version; agentq commit ${message}`);
}

const NEXT_TASK = "sed -i 20cGrammar list; save Grammar docs";
const WORDS = "git show origin/main:version origin/main:list | grep '[a-z]'";

test("setting a combined task aside keeps the other work of its commit", () =>
  withWorld(async (world) => {
    const { ada, files, titles } = world;
    await combine(world, NEXT_TASK);
    const { error } = await ada.json("submit");
    assert.match(error.message, /"Release" of cancelled ticket 1 \(list, notes, version\)$/);
    await ada(error.details.setAside);
    assert.deepEqual([files(), titles().at(-1)], [["docs", "list", "version"], "Grammar"]);
    assert.equal(await ada(WORDS), "Theirs\nGrammar\n");
  }));

test("lines that both tasks changed become a conflict", () =>
  withWorld(async (world) => {
    const { ada, files } = world;
    await combine(world, "sed -i 2cGrammar list; save Grammar");
    assert.match(await ada((await ada.json("submit")).error.details.setAside, 1), /list/);
    await ada("seq 20 | sed 2cGrammar > list; agentq commit; agentq submit");
    assert.deepEqual([files(), await ada(WORDS)], [["list", "version"], "Theirs\nGrammar\n"]);
  }));

test("a task is found when its resolution got another message", () =>
  withWorld(async (world) => {
    const { ada, titles } = world;
    await combine(world, "", "-m Resolve");
    await ada(NEXT_TASK);
    await ada((await ada.json("submit")).error.details.setAside);
    assert.deepEqual([titles().at(-1), await ada(WORDS)], ["Grammar", "Theirs\nGrammar\n"]);
  }));

test("a combined task is found after git has rebased and amended its commit", () =>
  withWorld(async (world) => {
    const { ada, ben, files } = world;
    await combine(world, NEXT_TASK);
    await ben("save Other other; git push");
    await ada("git pull --rebase; echo More > more; git add more; git commit --amend --no-edit");
    await ada((await ada.json("submit")).error.details.setAside);
    assert.deepEqual(files(), ["docs", "list", "more", "other", "version"]);
    assert.equal(await ada(WORDS), "Theirs\nGrammar\n");
  }));

test("a file in which two combined commits conflict gets one set of markers", () =>
  withWorld(async ({ ada, ben }) => {
    await ada("save Start list; agentq submit");
    await ben("git pull; echo Theirs >> list; save Theirs; git push");
    await ada(
      "echo First >> list; git commit -a --amend --no-edit; echo Second >> list; save Second",
    );
    await ada("agentq sync", 1);
    assert.equal(
      await ada("cat list"),
      "Start\n<<<<<<< HEAD\nFirst\nSecond\n=======\nTheirs\n>>>>>>> origin/main\n",
    );
    await ada("sed -i '/^[<=>]/d' list; agentq commit; agentq submit");
  }));

test("an amend survives in a file that otherwise only the cancelled task changed", () =>
  withWorld(async (world) => {
    const { ada, files } = world;
    await combine(world, "save Grammar docs");
    await ada("sed -i 10cAmend list; git commit -a --amend --no-edit");
    await ada((await ada.json("submit")).error.details.setAside);
    assert.deepEqual([files(), await ada(WORDS)], [["docs", "list", "version"], "Theirs\nAmend\n"]);
  }));

test("a line that was added during the resolution is shown as a conflict with the branch", () =>
  withWorld(async (world) => {
    const { ada } = world;
    await combine(world, "save Grammar docs");
    await ada("echo Added >> version; git commit -a --amend --no-edit");
    await ada((await ada.json("submit")).error.details.setAside, 1);
    assert.equal(
      await ada("cat version"),
      "Theirs\n<<<<<<< HEAD\nRelease\nAdded\n=======\n>>>>>>> origin/main\n",
    );
    await ada("printf 'Theirs\\nAdded\\n' > version; agentq commit; agentq submit");
    assert.equal(await ada(WORDS), "Theirs\nAdded\n");
  }));

test("a cancelled task is taken out of a file that the branch has renamed", () =>
  withWorld(async ({ ada, ben }) => {
    await ada(`seq 20 > list; save List; agentq submit
      save Draft draft; git tag draft
      sed -i 1cRelease list; save Release version; agentq submit --no-wait; agentq cancel 1
      save Grammar docs`);
    await ben("git pull; git mv list moved; save Theirs version; git push");
    await ada("agentq sync --set-aside draft", 1);
    await ada("printf 'Theirs\\nRelease\\n' > version; agentq commit");
    await ada((await ada.json("submit")).error.details.setAside);
    assert.equal(
      await ada("git grep -h '[a-z]' origin/main docs moved version"),
      "Grammar\nTheirs\n",
    );
  }));

test("setting a later part aside keeps the earlier part's version of their line", () =>
  withWorld(async (world) => {
    const { ada } = world;
    await combine(world, "sed -i 1cGrammar list; save Grammar; git tag later");
    await ada("agentq sync --set-aside later");
    assert.equal(await ada("head -2 list; cat version"), "Release\n2\nTheirs\nRelease\n");
  }));

test("later work is not taken for the repair of a refused task that it was combined with", () =>
  withWorld(async ({ ada, ben }) => {
    await ada(`save Draft draft; git tag draft; save Release version; agentq submit --no-wait
      save Grammar docs`);
    await ben("save Theirs version; git push; agentq land");
    await ada("agentq sync --set-aside draft", 1);
    await ada("printf 'Theirs\\nRelease\\n' > version; agentq commit");
    assert.equal((await ada.json("submit")).error.code, "earlier-work");
  }));

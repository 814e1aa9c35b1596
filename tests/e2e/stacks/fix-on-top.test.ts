/** What an agent does after a refusal ends well, with no settings and with those of `init`. */
import assert from "node:assert/strict";
import { git } from "../../helpers/git.ts";
import { scenario } from "../harness/scenario.ts";
import { FIX, hintAfter } from "../shared-tasks/steps.ts";
import { withWorld } from "../submit/world.ts";

const SET_UPS = {
  "init's settings": { setUp: "true", submit: "agentq submit" },
  "no settings": {
    setUp: "git rm -q agentq.json; git commit -qm Bare; git push -q",
    submit: "agentq submit --verify-cmd 'make test'",
  },
};

for (const [settings, { setUp, submit }] of Object.entries(SET_UPS)) {
  const story = (name, body) =>
    scenario(`${name}, with ${settings}`, () =>
      withWorld(async (world) => {
        await world.ada(setUp);
        await body(world);
      }));
  const fixOnTop = `save One one.c; ${submit} --no-wait; agentq land; ${FIX}; ${submit} -m Fix`;

  story("a fix on top of a failing task is combined with it", async ({ ada, origin }) => {
    assert.match(await ada(fixOnTop, 1), /make them one: .*\n.*agentq reopen 0/);
    const text = await ada("agentq wait", 1);
    assert.match(text, /make them one: .*\n.*agentq reopen 0/);
    await ada(`${hintAfter("make them one", text)}; agentq wait`);
    assert.equal(git(origin, "show", "main:one.c"), "int one;");
  });

  story("a repair that repeats the fix closes its task", async ({ ada, origin }) => {
    const text = await ada(fixOnTop, 1);
    await ada(`${hintAfter("To repair task 0", text)}; ${FIX}; agentq submit -m Repair`);
    await ada("agentq wait; agentq wait --all");
    assert.equal(git(origin, "show", "main:one.c"), "int one;");
  });

  story("the fix comes back if a later repair drops it", async ({ ada, origin }) => {
    await ada(`echo bad > one.c; echo 1 > note; ${submit} -m One --no-wait
      echo 2 > note; ${submit} -m Note --no-wait; agentq land
      agentq reopen 0; echo 2 > note; agentq submit --no-wait; agentq land
      agentq reopen 0; echo 1 > note; ${FIX}; agentq submit; agentq wait`);
    assert.equal(git(origin, "show", "main:note"), "2");
  });

  story("a reopened task that the repair contains can be submitted", async ({ ada }) => {
    await ada(fixOnTop, 1);
    await ada(`agentq reopen 0; ${FIX}; agentq submit --no-wait; agentq reopen 1`);
    await ada("agentq submit --no-wait; agentq wait");
  });

  story("giving up leaves an attempted fix out of the next task", async ({ ada, files }) => {
    await ada(`save One one.c; ${submit}`, 1);
    const { giveUp } = await ada.json("wait 0");
    const output = await ada(`echo x > debug; ${giveUp}`);
    await ada(`echo 2 > two; ${submit} -m Two`);
    assert.match(await ada("agentq wait", 1), /d1/);
    await ada(`${/attempted fix, run (.*?)\. /.exec(output)![1]}; agentq wait`);
    assert.deepEqual(files().filter((name) => name !== "agentq.json"), ["two"]);
  });

  story("edits for the next task come back after giving up", async ({ ada, files }) => {
    await ada(`save One one.c; ${submit}`, 1);
    const { giveUp } = await ada.json("wait 0");
    const output = await ada(`echo 2 > two; ${giveUp}`);
    await ada(`${/next task, run (.*)/.exec(output)![1]}; ${submit} -m Two; agentq wait`);
    assert.deepEqual(files().filter((name) => name !== "agentq.json"), ["two"]);
  });

  story("giving up keeps the edits from before the refusal", async ({ ada, files }) => {
    await ada(`save One one.c; ${submit} --no-wait; echo 2 > two`);
    const [{ giveUp }] = (await ada.json("wait")).results;
    await ada(`${giveUp}; ${submit} -m Two; agentq wait`);
    assert.deepEqual(files().filter((name) => name !== "agentq.json"), ["two"]);
  });

  story("giving up a cancelled task keeps the edits that followed", async ({ ada, ben, files }) => {
    await ada(`save One one.c; ${submit} --no-wait`);
    await ben("agentq cancel 0");
    await ada("agentq wait", 1);
    await ada(`echo 2 > two; agentq abandon 0; ${submit} -m Two; agentq wait`);
    assert.deepEqual(files().filter((name) => name !== "agentq.json"), ["two"]);
  });

  story("wait offers to close a task that was redone", async ({ ada }) => {
    await ada(`save One one.c; ${submit}`, 1);
    await ada(`git reset -q --hard origin/main; ${FIX}; ${submit} -m One`);
    const text = await ada("agentq wait", 1);
    assert.match(text, /agentq abandon 0.*\n.*agentq reopen 0/);
    assert.equal((await ada.json("wait")).command, "agentq reopen 0");
    await ada(`${hintAfter("under the same title", text)}; agentq wait`);
  });

  for (const [answer, landed] of [["belong there", ["half", "rest"]], ["another task", ["rest"]]]) {
    story(`a clone of a feature branch stops once: ${answer}`, async (world) => {
      const { ada, ben, server, files } = world;
      await ada("git checkout -qb topic; save Half half; git push -q origin topic");
      await ben(`git clone -q --branch topic ${server.url}/origin.git ~/job`);
      const text = await ben(`cd ~/job; echo 2 > rest; ${submit} -m Rest`, 64);
      await ben(`cd ~/job; ${hintAfter(answer, text)}; agentq wait`);
      assert.deepEqual(files().filter((name) => name !== "agentq.json"), landed);
    });
  }
}

scenario(
  "combined tasks keep the check that failed, and the key",
  () =>
    withWorld(async ({ ada, files }) => {
      const text = await ada(
        `save One one; agentq submit --verify-cmd 'test -f fix' --no-wait; agentq land
      save Fix fix one; agentq submit --key job`,
        1,
      );
      const command = hintAfter("make them one", text);
      assert.match(command, /--verify-cmd 'test -f fix'.*--key job/);
      await ada(`${command}; agentq wait --key job`);
      assert.deepEqual(files(), ["fix", "one"]);
    }),
);

scenario("tasks with different checks are not offered as one", () =>
  withWorld(async ({ ada }) => {
    const text = await ada(
      `save One one; agentq submit --verify-cmd 'test -f fix' --no-wait; agentq land
      save Fix fix one; agentq submit --verify-cmd 'test -f one'`,
      1,
    );
    assert.doesNotMatch(text, /make them one/);
    assert.match(text, /agentq reopen 0/);
  }));

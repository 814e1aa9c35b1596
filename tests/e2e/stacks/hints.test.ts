/** An agent that runs every hint keeps its other tasks, and reaches the end of its work. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { git } from "../../helpers/git.ts";
import { withWorld } from "../submit/world.ts";
import { KEEP_BOTH, queue } from "./scripts.ts";

test("setting the lowest task aside withdraws only that one", () =>
  withWorld(async ({ ada, titles, files }) => {
    await ada(`${queue("One", "one")}; ${queue("Two", "two")}; ${queue("Three", "three")}`);
    const hints = (await ada("agentq sync --set-aside HEAD~2")).match(/agentq cancel .*/g);
    assert.deepEqual(hints, ["agentq cancel 0"]);
    assert.equal(
      await ada(hints[0]),
      "task 0 is cancelled. Its commits stay in the clone that made them.\n",
    );
    await ada("agentq submit");
    assert.deepEqual([titles(), files()], [["Two", "Three"], ["three", "two"]]);
  }));

test("cancel warns of a ticket that includes the cancelled one", () =>
  withWorld(async ({ ada }) => {
    await ada(`${queue("One", "one")}; ${queue("Two", "two", "--include t1")}`);
    assert.match(await ada("agentq cancel 0"), /can still land with task 1/);
  }));

test("tasks that a conflicted rebuild has combined land apart", () =>
  withWorld(async ({ ada, ben, titles, origin }) => {
    const append = (title) => `echo ${title} >> list; save ${title} ${title}`;
    await ben(`${append("Base")}; git push; ${append("Leak")}; agentq submit`);
    await ada(`agentq sync; ${append("One")}; agentq submit --no-wait`);
    await ada(`${append("Two")}; agentq submit --no-wait; save Three Three`);
    await ben(
      "git reset --hard HEAD~; git push -f; agentq resume --accept-tip $(git rev-parse HEAD)",
    );
    const resolve = `${KEEP_BOTH}; sed -i /Leak/d list`;
    await ada(`agentq sync || true; ${resolve}; agentq commit; agentq submit`, 1);
    for (let round = 0; round < 4; round++) {
      const { outcome, command } = await ada.json("wait");
      if (outcome === "done") break;
      await ada(`${command}; ${resolve}; agentq submit --no-wait`);
    }
    assert.deepEqual(titles(), ["Base", "One", "Two", "Three"]);
    assert.equal(git(origin, "show", "main:list"), "Base\nOne\nTwo");
    assert.equal(git(origin, "diff", "--name-only", "main~", "main"), "Three");
  }));

test("wait leads back to a reopened task that git has left", () =>
  withWorld(async ({ ada, titles }) => {
    await ada(`${queue("One", "one")}; agentq reopen t1; git reset --hard origin/main`);
    await ada((await ada.json("wait")).command);
    await ada(`${(await ada.json("wait")).command}; agentq wait`);
    assert.deepEqual(titles(), ["One"]);
  }));

test("a task that conflicts with its repaired parent keeps its message, and stays checked out", () =>
  withWorld(async ({ ada, origin }) => {
    await ada(`${queue("One", "list")}; echo Two >> list; git commit -am Two -m Because`);
    await ada(
      "agentq submit --no-wait; agentq reopen t1; echo Fix >> list; agentq submit --no-wait",
    );
    await ada(`agentq reopen t2; ${KEEP_BOTH}; agentq submit --no-wait`);
    assert.equal(git(ada.dir, "log", "-1", "--format=%B").trim(), "Two\n\nBecause");
    await ada("agentq wait");
    assert.match(git(origin, "log", "-1", "--format=%B"), /^Two\n\nBecause\n/);
  }));

for (const [place, depth] of [["top", 1], ["middle", 2]]) {
  test(`an amendment to the ${place} task survives the repair of the lowest`, () =>
    withWorld(async ({ ada, titles, origin }) => {
      await ada(`${queue("One", "one.c")}; ${queue("Two", "two")}; ${queue("Three", "three")}`);
      await ada("agentq land");
      const text = await ada(
        `GIT_SEQUENCE_EDITOR="sed -i 1s/^pick/edit/" git rebase -i HEAD~${depth}
        echo fix > fix; git add fix; git commit --amend; git rebase --continue; agentq submit`,
        1,
      );
      await ada(`${/agentq reopen 0.*/.exec(text)[0]}; echo 'int one;' > one.c; agentq submit`);
      await ada("agentq wait");
      assert.deepEqual(titles(), ["One", "Two", "Three"]);
      const fixed = git(origin, "log", "--format=%s", "main", "--", "fix");
      assert.equal(fixed, depth === 1 ? "Three" : "Two");
    }));
}

test(
  "setting a task aside leaves the waiting one below it as it is, even if the rest conflicts",
  () =>
    withWorld(async ({ ada, ben, titles, origin }) => {
      const submit = "agentq submit --no-wait";
      await ben("save Other other; agentq submit");
      await ada(`save One list; ${submit}; echo Two >> list; save Two; ${submit}`);
      const one = (await ada("git rev-parse HEAD~")).trim();
      await ada("agentq cancel 2; echo Three >> list; save Three");
      assert.match(await ada("agentq sync --set-aside HEAD~", 1), /merging ticket 1 has conflicts/);
      await ada("printf 'One\\nThree\\n' > list; agentq commit");
      assert.equal((await ada("git rev-parse HEAD~")).trim(), one);
      await ada(`${submit}; agentq wait`);
      assert.deepEqual(titles(), ["Other", "One", "Three"]);
      assert.equal(git(origin, "show", "main:list"), "One\nThree");
    }),
);

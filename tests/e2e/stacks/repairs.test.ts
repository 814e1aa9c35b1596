/** What `submit` makes of new work on top of a refused task. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { withoutIds, withWorld } from "../submit/world.ts";
import { commandsIn, queue } from "./scripts.ts";

test("a ticket does not land its refused parent, and a repair on top moves down to its task", () =>
  withWorld(async ({ ada, titles }) => {
    await ada(
      `${queue("Search", "search", "--verify-cmd 'test -f helper'")}; ${queue("Theme", "theme")}`,
    );
    assert.equal(
      withoutIds(await ada("agentq wait 1 --quiet", 1)),
      `ticket 1: refused ID: blocked by another task
  task 0 "Search" was refused: verify command failed.
  task 1 is built on it, and is queued again with its repair. To repair task 0, run: agentq reopen 0
  For other choices, run agentq show 1
`,
    );
    await ada("echo x > helper; agentq submit -m Search");
    assert.deepEqual(titles(), ["Search", "Theme"]);
    assert.equal(
      await ada("git diff --name-only HEAD~2 HEAD~; git status -sb"),
      "helper\nsearch\n## main...origin/main\n",
    );
  }));

test("submit asks whether new work is a repair, even if it shares a file", () =>
  withWorld(async ({ ada, titles }) => {
    await ada("save Legacy old changelog; agentq submit --verify-cmd 'test -f helper'", 1);
    const question = await ada("save Theme theme changelog; agentq submit --no-wait", 1);
    assert.equal(
      withoutIds(question),
      `agentq: nothing was queued, because this change is built on a task that has not landed:
  task 0 "Legacy" was refused: verify command failed
hint: If this change repairs task 0, run: agentq submit --replace 0 --no-wait
If it is a new task, which can land once task 0 is repaired, run: agentq submit --after 0 --no-wait
To land only your new work, and keep the earlier work under a backup ref, run: agentq sync --set-aside ID && agentq submit --no-wait
To read the refusal, run: agentq show 0
`,
    );
    assert.match(await ada(`${commandsIn(question)[1]} && agentq wait 1`, 1), /blocked by another/);
    await ada(commandsIn(await ada("save Helper helper; agentq submit", 1))[0]);
    assert.deepEqual(titles(), ["Legacy", "Theme"]);
  }));

test("a repair inherits its title, branch and check", () =>
  withWorld(async ({ ada, files }) => {
    await ada("save Pin pin; git push origin HEAD:release; save Hotfix fix");
    await ada("agentq submit --branch release --verify-cmd 'test -f helper'", 1);
    await ada("save Rewrite fix");
    const { task, reason } = await ada.json("submit --replace t1");
    assert.deepEqual([task, reason], ["t1", "verify command failed"]);
    await ada("echo x > helper; agentq submit -m Hotfix");
    assert.deepEqual([files(), await ada("git log -2 --format=%s origin/release")], [
      [],
      "Hotfix\nPin\n",
    ]);
  }));

test("a repeated submit reports a refusal once, and then runs the check again", () =>
  withWorld(async ({ ada }) => {
    await ada(
      `${queue("Task", "task", '--verify-cmd "test -f $HOME/up"')}; agentq land; touch ~/up`,
    );
    const results = [await ada.json("submit -m Task"), await ada.json("submit -m Task")];
    assert.deepEqual(results.map(({ task, ticket, outcome }) => [task, ticket, outcome]), [[
      "t1",
      0,
      "refused",
    ], ["t1", 1, "landed"]]);
  }));

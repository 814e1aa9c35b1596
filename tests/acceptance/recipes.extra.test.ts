/** The review loop, the slow suite and the stop hook together, with the settings and commands of their pages. */
import assert from "node:assert/strict";
import { scenario } from "../e2e/harness/scenario.ts";
import { blocksOf, makeProject, settingsOf, stop } from "../e2e/recipes/project.ts";
import { APPROVE, reject, withLoop } from "../e2e/recipes/reviewer.ts";
import { git } from "../helpers/git.ts";

const [ROUND] = blocksOf("slow-suite");
const MAKEFILE = `test-quick:
\t@test -s list.txt
test-all:
\t@! grep -H bug list.txt
`;

scenario(
  "a change is declined, repaired, approved, landed and reverted, and its agent is told",
  async () => {
    const { origin, ada, bot } = makeProject({
      settings: { ...settingsOf("review"), ...settingsOf("slow-suite") },
      files: { Makefile: MAKEFILE, "list.txt": "start\n" },
    });
    const listOn = (branch) => git(origin, "show", `${branch}:list.txt`);
    await bot(ROUND);

    await ada("echo first > list.txt");
    assert.match((await stop(ada)).reason, /agentq submit/);
    assert.match(await ada("agentq submit -m List", 1), /needs approval/);

    const answers = { List: [reject("Handle the empty list."), APPROVE], Revert: [APPROVE] };
    await withLoop(bot, answers, async () => {
      const { reason } = await stop(ada);
      const { command } = JSON.parse(await ada("agentq wait --json", 1));
      assert.equal(command, "agentq reopen 0");
      for (const text of [reason, await ada("agentq wait", 1)]) {
        assert.match(text, /Handle the empty list/);
        assert.equal(/run (agentq .*)/.exec(text)[1], command);
      }

      await ada(`${command}; echo bug > list.txt; agentq submit --no-wait || test $? = 1`);
      assert.deepEqual(await stop(ada), {});
      assert.equal(listOn("main"), "bug");
      assert.match(git(origin, "log", "-1", "main"), /Agentq-Approved-By: bot/);

      // The revert needs the reviewer's approval too.
      await bot(ROUND);
    });
    assert.deepEqual([listOn("main"), listOn("stable")], ["start", "start"]);

    const { reason } = await stop(ada);
    assert.match(reason, /reverted[^]*fails the slow suite/);
    assert.doesNotMatch(reason, /Next, run/);
    assert.deepEqual(await stop(ada), {});

    await bot(ROUND);
    assert.equal(git(origin, "rev-parse", "stable"), git(origin, "rev-parse", "main"));
  },
);

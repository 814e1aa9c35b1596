/** A direct push breaks the branch under three agents, who run the hints as they are printed. */
import assert from "node:assert/strict";
import { run, sequentialProgram } from "../e2e/harness/agent.ts";
import { scenario } from "../e2e/harness/scenario.ts";
import { git } from "../helpers/git.ts";
import { size } from "../helpers/size.ts";
import { http } from "./origins.ts";
import { make } from "./projects.ts";
import { type Member, withTeam } from "./team.ts";

async function call(agent: Member, status: number, line: string): Promise<string> {
  const wrapper = ["sh", "-c", `agentq() { "${sequentialProgram()}" "$@"; }; ${line}`];
  const ran = await run(agent, [], { wrapper });
  assert.equal(ran.status, status, `${line}\n${ran.stderr}${ran.stdout}`);
  return ran.stdout;
}

function hint(text: string, start: string): string {
  const command = new RegExp(`${start}.* run (agentq .*)`).exec(text)?.[1];
  assert.ok(command, `no hint starts with "${start}":\n${text}`);
  return command;
}

const REPAIRS = [["clones", "revert"], ["worktrees", "fix"]] as const;

// tests/e2e/agents/tasks/detours.test.ts has a shorter story of a fix.
for (const [layout, repair] of size(REPAIRS.slice(0, 1), REPAIRS)) {
  scenario(
    `one agent lands a ${repair}, and every task lands afterwards (${layout})`,
    () =>
      withTeam({ project: make, origin: http, layout }, async (team) => {
        const [ada, ben, cy] = team.agents;
        for (const [agent, name] of [[ada, "one"], [ben, "two"], [cy, "three"], [ben, "four"]]) {
          agent.addTest(name);
          await call(agent, 0, `agentq submit -m "Test ${name}" --no-wait`);
        }
        await team.pushDirectly(Object.fromEntries([make.test("direct", 5, 0)]));

        const asked = await call(ada, 1, "agentq wait");
        assert.match(asked, /bypassed the queue:\n +\w{12} "Push past the queue"/);
        const told = await call(cy, 1, "agentq wait 3");
        assert.match(told, /ticket 1 .* was asked to repair the branch/);
        assert.doesNotMatch(told, /--urgent|reopen/);
        assert.match(await call(ada, 1, "agentq submit"), /ticket 5: refused.*Please repair/s);
        cy.addTest("five");
        await call(cy, 0, 'agentq submit -m "Test five" --no-wait');
        await call(ben, 3, "agentq wait --wait-timeout 1");
        const waiting = call(ben, 0, "agentq wait");

        if (repair === "fix") {
          await call(ada, 0, hint(asked, "To begin"));
          ada.addTest("direct");
          await call(ada, 0, hint(asked, "Fix the failure"));
        } else await call(ada, 0, hint(asked, "To undo"));
        await waiting;
        await call(ada, 0, hint(asked, "Afterwards"));
        await call(cy, 0, hint(told, "To queue this task"));

        const log = git(await team.testFreshClone(), "log", "-6", "--format=%x00%s", "--name-only");
        assert.deepEqual(log.split("\0").slice(1).map((one) => one.trim().split(/\n+/)).sort(), [
          [
            repair === "fix" ? "Repair the branch" : 'Revert "Push past the queue"',
            "test_direct.c",
          ],
          ...["five", "four", "one", "three", "two"].map((
            name,
          ) => [`Test ${name}`, `test_${name}.c`]),
        ]);
      }),
  );
}

/** Whatever a check does to its worktree, the next ticket is checked in it. */
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { agentCommit, makeAgent, runJson } from "./harness/agent.ts";
import { WITH_GIT } from "./harness/lfs.ts";
import { makeOrigin, verifyCommand } from "./harness/origin.ts";
import { scenario } from "./harness/scenario.ts";

const LONG = "d".repeat(200);
const DEBRIS = {
  "an unreadable tracked directory": "chmod 644 a",
  "an unreadable directory of its own": "mkdir -p g/h && chmod 0 g",
  "directories deeper than a path can be":
    `mkdir deep && for i in $(seq 25); do mv deep ${LONG} && mkdir deep && mv ${LONG} deep; done`,
  "a repository of its own": "rm .git && git init -q",
  "no .git": "rm .git",
};
/** Root reads every directory unless it gives that up. */
const wrapper = process.geteuid!() === 0
  ? ["setpriv", "--bounding-set=-all", "--inh-caps=-all"]
  : [];

for (const [left, command] of Object.entries(DEBRIS)) {
  scenario(`after a check that leaves ${left}`, async () => {
    const origin = makeOrigin({ files: { "a/f": "tracked\n" } });
    const agent = makeAgent(origin, { env: WITH_GIT });
    for (const check of [command, verifyCommand(origin, "cat a/f")]) {
      agentCommit(agent, { note: check });
      await runJson(agent, ["submit", "--verify-cmd", check], 0, { wrapper });
    }
    assert.deepEqual(readdirSync(join(agent.dir, ".git/worktrees")), ["verify"]);
  });
}

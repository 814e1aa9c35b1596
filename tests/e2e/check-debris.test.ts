/** Whatever a check does to its worktree, the next ticket is checked in it. */
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { contained } from "../helpers/containers.ts";
import { agentCommit, makeAgent, run, runJson } from "./harness/agent.ts";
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

scenario("an ignored mount keeps its place and content when the rest is cleared", async () => {
  const origin = makeOrigin({ files: { "a/f": "tracked\n", ".gitignore": "/a/cache\n" } });
  const agent = makeAgent(origin, { env: WITH_GIT });
  const deep = DEBRIS["directories deeper than a path can be"];
  agentCommit(agent, { note: "1" });
  await runJson(agent, ["submit", "--verify-cmd", `mkdir a/cache && ${deep}`]);
  const cache = join(agent.dir, ".git/agentq/worktrees/verify/a/cache");
  const script = 'mount -t tmpfs none "$0" && touch "$0/kept" && "$@"; test -e "$0/kept"';
  agentCommit(agent, { note: "2" });
  const mounted = contained("sh", "-c", script, cache);
  const { status } = await run(agent, ["submit", "--verify-cmd", "true"], { wrapper: mounted });
  assert.equal(status, 0);
});

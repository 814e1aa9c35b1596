/** Exit 0 of a check counts only if the run was whole. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { git, tempDir, write } from "../../helpers/git.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { logLines, makeOrigin } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";

/** Each run of the check adds a line to `$RUNS`. */
function team(check, settings = {}) {
  const log = join(tempDir(), "runs");
  const verify = `PATH=$PATH:/usr/bin; RUNS=${log}; echo run >>$RUNS; ${check}`;
  const origin = makeOrigin({
    files: { "agentq.json": JSON.stringify({ verify, ...settings }), ".gitignore": ".env\n" },
  });
  return { origin, agent: makeAgent(origin), runs: () => logLines(log).length };
}

scenario("a failure before tail is refused", async () => {
  const { agent } = team("test ! -e bad 2>&1 | tail -20");
  agentCommit(agent, { bad: "1\n" });
  assert.equal((await runJson(agent, ["submit"], 1)).outcome, "refused");
});

scenario("a check that exits 0 after a signal runs again", async () => {
  const { agent } = team("trap 'exit 0' TERM; [ $(wc -l <$RUNS) != 1 ] || kill 0; test ! -e bad");
  agentCommit(agent, { bad: "1\n" });
  assert.equal((await runJson(agent, ["submit"], 1)).outcome, "refused");
});

scenario("a check that always signals itself is repeated only once", async () => {
  const { agent, runs } = team("trap '' TERM; kill 0");
  for (const [name, count] of [["a", 2], ["b", 3]]) {
    agentCommit(agent, { [name]: "1\n" });
    await runJson(agent, ["submit"]);
    assert.equal(runs(), count);
  }
});

scenario("try is reused only with the same variables and local files", async () => {
  const { agent, runs } = team("true", { localFiles: [".env"] });
  write(agent.dir, ".env", "QUICK=1\n");
  async function runsOf(name, env, between = () => {}) {
    const before = runs();
    agentCommit(agent, { [name]: "1\n" });
    assert.equal((await run(agent, ["try"], { env })).status, 0);
    between();
    await runJson(agent, ["submit"]);
    return runs() - before;
  }
  assert.equal(await runsOf("a", { SHLVL: "7", TMUX_PANE: "%3" }), 1);
  assert.equal(await runsOf("b", { QUICK: "1" }), 2);
  assert.equal(await runsOf("c", {}, () => write(agent.dir, ".env", "")), 2);
});

/** Lands a task for each file from one queue, and returns the files that have landed. */
async function landTogether({ origin, agent }, names) {
  const authors = names.map(() => makeAgent(origin));
  for (const [index, name] of names.entries()) {
    agentCommit(authors[index], { [name]: "1\n" });
    await runJson(authors[index], ["submit", "--no-wait"]);
  }
  await run(agent, ["land"]);
  const files = git(origin.dir, "ls-tree", "--name-only", "main").split("\n");
  return names.filter((name) => files.includes(name));
}

const BATCHES = { batch: 16, parallel: 8, method: "squash" };

for (
  const [list, method] of [
    ["git diff --name-only HEAD~1", "squash"],
    ["git diff --name-only HEAD~1", "merge"],
    ["git show --name-only --format= HEAD", "squash"],
    ["git diff-tree -r --name-only HEAD", "squash"],
  ]
) {
  scenario(`in a batch that lands by ${method}, ${list} sees every ticket`, async () => {
    const made = team(`! ${list} | grep bad`, { ...BATCHES, method });
    assert.deepEqual(await landTogether(made, ["a", "bad", "c"]), ["a", "c"]);
  });
}

scenario(
  "good tickets share a run without a merge, and its commits are not published",
  async () => {
    const check = 'git diff --quiet HEAD~1 $AGENTQ_TIP && [ -z "$(git rev-list --merges HEAD)" ]';
    const made = team(check, BATCHES);
    assert.deepEqual(await landTogether(made, ["a", "b", "c"]), ["a", "b", "c"]);
    assert.equal(made.runs(), 1);
    assert.equal(git(made.origin.dir, "rev-list", "--count", `${made.origin.initial}..main`), "3");
  },
);

scenario("a check of the last commit's message runs for each ticket", async () => {
  const made = team("git log --format=%s HEAD~1..HEAD", BATCHES);
  assert.deepEqual(await landTogether(made, ["a", "b", "c"]), ["a", "b", "c"]);
  assert.equal(made.runs(), 3);
});

/** The command hides from agentq that it reads the last message, as a script does. */
const LAST_TITLE = "g=git; $g log -1 --format=%s";

for (const retries of [0, 1]) {
  scenario(`with ${retries} retries, a batch hides no message, and blames none`, async () => {
    const made = team(`${LAST_TITLE} | grep -Eqx 'Add (a|c|d)'`, { ...BATCHES, retries });
    for (const name of ["a", "bad", "c", "d"]) {
      const agent = makeAgent(made.origin);
      write(agent.dir, name, "1\n");
      await run(agent, ["submit", "-m", `Add ${name}`, "--no-wait"]);
    }
    await run(made.agent, ["land"]);
    const titles = git(made.origin.dir, "log", "--format=%s", `${made.origin.initial}..main`);
    assert.deepEqual(titles.split("\n"), ["Add d", "Add c", "Add a"]);
    const stats = await runJson(made.agent, ["stats"]);
    assert.deepEqual([stats.flaky, stats.failedInBatch > 0], [[], true]);
    assert.match((await run(made.agent, ["stats"])).stdout, /"batch": 1/);
  });
}

/** What a list, a retry and `--status` make of a job whose landing or item has changed since. */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { git, tempDir, write } from "../../helpers/git.ts";
import { run, runJson } from "../harness/agent.ts";
import { scenario } from "../harness/scenario.ts";
import { night } from "./world.ts";

async function evenings(script: string) {
  const world = await night(script);
  const folder = tempDir();
  return {
    ...world,
    edit: (list: string) => write(folder, "list", list),
    /** Returns the exit status and the states of the jobs that count. */
    async evening(list: string) {
      write(folder, "list", list);
      const args = ["run", "night", "--from", join(folder, "list"), "--json", "--", world.program];
      const { status, json } = await run(world.ada, args);
      const states = json.jobs.filter((job) => !job.isSetAside).map(({ state }) => state);
      return [status, ...states].join(" ");
    },
    status: async () => (await run(world.ada, ["run", "night", "--status", "--json"])).json.jobs,
    retry: (id: string) => runJson(world.ada, ["queue", "failed", "retry", "night", id]),
    byGit(change: (dir: string) => void) {
      const dir = tempDir();
      git(dir, "clone", "-q", world.origin.dir, ".");
      change(dir);
      git(world.origin.dir, "fetch", "-q", dir, "main:main");
    },
  };
}

const ISSUE = JSON.stringify([{ number: 1, title: "Count" }]);

scenario(
  "a revert with git shows everywhere, even after its lines have changed again",
  async () => {
    const world = await evenings("echo job >> list");
    assert.equal(await world.evening(ISSUE), "0 landed");
    world.byGit((dir) => {
      git(dir, "revert", "--no-edit", "HEAD");
      write(dir, "list", "1\nother\n");
      git(dir, "commit", "-qam", "Go on");
    });
    const [job] = await world.status();
    assert.deepEqual([job.state, job.canBeSentBack], ["removed", true]);
    assert.equal(await world.evening(ISSUE), "1 removed");
    await world.retry("issue-1");
    assert.equal(await world.evening(ISSUE), "0 landed");
    assert.equal(world.show("list"), "1\nother\njob");
  },
);

scenario("a reopened issue needs a person each time, and a retry reaches its agent", async () => {
  const world = await evenings(
    "grep -q first list && echo again >> list || echo first >> list",
  );
  assert.equal(await world.evening(ISSUE), "0 landed");
  assert.equal(await world.evening(ISSUE), "0 landed");
  assert.equal(await world.evening("[]"), "0");
  assert.equal(await world.evening(ISSUE), "1 needs-person");
  assert.equal(await world.evening(ISSUE), "1 needs-person");
  assert.deepEqual((await world.retry("--all")).retried, []);
  await world.retry("issue-1");
  // The retry needs no list.
  assert.equal((await world.run())["issue-1"].outcome, "landed");
  assert.equal(await world.evening(ISSUE), "0 landed");
  assert.equal(await world.evening("[]"), "0");
  assert.equal(await world.evening(ISSUE), "1 needs-person");
  assert.equal(await world.evening("[]"), "0");
  assert.equal(world.show("list"), "0\nfirst\nagain");
});

scenario("a line below a landed box is a new text, which a retry runs at once", async () => {
  const world = await evenings(`case $text in *More*) echo more ;; *) echo first ;; esac >> list`);
  assert.equal(await world.evening("- [ ] Count\n"), "0 landed");
  const [{ id }] = await world.status();
  const refused = await run(world.ada, ["queue", "failed", "retry", "night", id, "--json"]);
  assert.equal(refused.json.error.code, "job-landed");
  world.edit("- [ ] Count\n  More\n");
  await world.retry(id);
  assert.equal(await world.evening("- [ ] Count\n  More\n"), "0 landed");
  assert.equal(world.show("list"), "0\nfirst\nmore");
  assert.equal(await world.evening("- [ ] Count\n  More\n  Still more\n"), "1 needs-person");
});

scenario("'not needed' lapses with a revert of the work that it rested on", async () => {
  const world = await evenings("test -e total && touch .agentq-not-needed || touch total");
  world.byGit((dir) => {
    write(dir, "total", "");
    git(dir, "add", "-A");
    git(dir, "commit", "-qm", "Add the total");
  });
  assert.equal(await world.evening(ISSUE), "0 no-change");
  assert.equal(await world.evening(ISSUE), "0 no-change");
  assert.equal(world.runs().length, 1);
  world.byGit((dir) => git(dir, "revert", "--no-edit", "HEAD"));
  assert.equal(await world.evening(ISSUE), "0 landed");
});

scenario("a reverted job stays out under a new heading, until it is retried", async () => {
  const world = await evenings("echo job >> list");
  const plan = (week: number) => `# Week ${week}\n- [ ] Count\n`;
  assert.equal(await world.evening(plan(2)), "0 landed");
  world.byGit((dir) => git(dir, "revert", "--no-edit", "HEAD"));
  assert.equal(await world.evening(plan(3)), "1 removed");
  await world.retry((await world.status()).find(({ failed }) => failed).failed);
  assert.equal(await world.evening(plan(3)), "0 landed");
  assert.equal(world.show("list"), "0\njob");
});

scenario("an agent can tell a blocked item and a failed one from one that is to come", async () => {
  const world = await evenings(`case $text in
  Ask) echo Why? > .agentq-blocked ;;
  Fail) exit 65 ;;
  Look) echo "$prompt" | grep -o '\\[[a-z ]*\\]' > marks ;;
  *) touch last ;;
esac`);
  await world.evening("Ask\nFail\nLook\nLast\n");
  assert.equal(world.show("marks"), "[blocked]\n[failed]\n[yours]\n[to come]");
});

scenario(
  "a landed box that is missing for a night stays landed, unlike one that is unticked",
  async () => {
    const world = await evenings("touch $id");
    assert.equal(await world.evening("- [ ] One\n"), "0 landed");
    assert.equal(await world.evening("- [ ] Two\n"), "0 landed");
    assert.equal(await world.evening("- [ ] One\n- [x] Two\n"), "0 landed");
    assert.equal(await world.evening("- [ ] Two\n"), "1 needs-person");
  },
);

scenario("a job stays landed after its branch is merged and deleted", async () => {
  const world = await evenings("touch work");
  rmSync(join(world.origin.dir, "hooks", "pre-receive"));
  git(world.origin.dir, "branch", "review", "main");
  await world.enqueue("a");
  await world.run(0, "--branch", "review");
  git(world.origin.dir, "update-ref", "refs/heads/main", "review");
  git(world.origin.dir, "branch", "-D", "review");
  assert.deepEqual((await world.status()).map(({ state }) => state), ["landed"]);
  const { json } = await run(world.ada, ["queue", "failed", "retry", "night", "a", "--json"]);
  assert.equal(json.error.code, "job-landed");
});

scenario("the summary does not count a reverted job that has left the list as landed", async () => {
  const world = await evenings("touch $id");
  await world.evening("One\n");
  world.byGit((dir) => git(dir, "revert", "--no-edit", "HEAD"));
  const line = `echo Two | agentq run night --from - -- ${world.program}`;
  assert.match((await world.follow(line)).stdout, /1 of 2 jobs landed, 1 removed/);
});

/** `run --from`: a night from a list, which can be repeated on any machine. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { git, tempDir, write } from "../../helpers/git.ts";
import { makeAgent, run, runJson } from "../harness/agent.ts";
import { makeGate } from "../harness/faults.ts";
import { scenario } from "../harness/scenario.ts";
import { night } from "./world.ts";

const issues = (titles: Record<number, string>) =>
  JSON.stringify(Object.entries(titles).map(([number, title]) => ({ number: +number, title })));

function runList(world, list: string, who = world.ada, ...flags: string[]) {
  const folder = tempDir();
  write(folder, "list", list);
  return run(who, ["run", "todo", "--from", join(folder, "list"), ...flags, "--", world.program]);
}

const otherMachine = ({ origin, marks }, env = {}) =>
  makeAgent(origin, { env: { MARKS: marks, ...env } });

scenario(
  "a list is run once, whichever machine repeats it and whoever chose the titles",
  async () => {
    const world = await night(
      `touch $id; case $text in Two*) agentq submit -m "My own words" --no-wait ;; esac`,
    );
    const list = "# Plan\n- [x] Done\n- [ ] One\n- [ ] Two\n";
    const first = await runList(world, list);
    assert.equal(first.stdout, "2 of 2 jobs landed\n", first.stderr);
    assert.match(first.stderr, /^\S+: added: One\n\S+: added: Two$/m);
    const second = await runList(world, `${list}- [ ] Three\n`, otherMachine(world), "--json");
    assert.match(second.stderr, /: skipped, because it landed on \d{4}-.* UTC: Two$/m);
    assert.deepEqual(second.json.jobs.map(({ title, outcome }) => `${title} ${outcome}`), [
      "One landed-earlier",
      "Two landed-earlier",
      "Three landed",
    ]);
    assert.deepEqual([second.status, world.runs().length], [0, 3]);
  },
);

scenario("a job that has not landed is skipped, and the run exits 1 each time", async () => {
  const world = await night("touch $id; test $id != issue-1 || exit 65", {
    settings: { review: ["/issue-2"] },
  });
  const list = issues({ 1: "Fail", 2: "Await approval", 3: "Be reverted" });
  assert.equal((await runList(world, list)).status, 1);
  await runJson(world.ada, ["revert", "--key", "issue-3"]);
  const statesOf = ({ json }) => json.jobs.map(({ id, state }) => `${id} ${state}`).sort();
  const again = await runList(world, list, world.ada, "--json");
  assert.deepEqual(statesOf(again), ["issue-1 failed", "issue-2 needs-person", "issue-3 removed"]);
  const rest = issues({ 2: "Await approval", 3: "Be reverted" });
  const elsewhere = await runList(world, rest, otherMachine(world), "--json");
  assert.deepEqual(statesOf(elsewhere), ["issue-2 needs-person", "issue-3 removed"]);
  assert.deepEqual([again.status, elsewhere.status, world.runs().length], [1, 1, 3]);
});

scenario("an id that belongs to another job is an error, and nothing is enqueued", async () => {
  const world = await night("touch $id");
  await runList(world, issues({ 1: "Fix the export" }));
  await runJson(world.ada, ["queue", "enqueue", "todo", "Waiting work", "--id", "issue-2"]);
  for (const [number, other] of [[1, "Fix the export"], [2, "Waiting work"]]) {
    const { status, stderr } = await runList(
      world,
      issues({ 0: "New", [number]: "Something else" }),
    );
    assert.match(stderr, new RegExp(`"Something else".*issue-${number}.*"${other}"`));
    assert.equal(status, 2);
  }
  assert.equal((await runJson(world.ada, ["queue", "size", "todo"])).size, 1);
});

scenario(
  "a waiting job gets the list's new details, and one that has left the list waits",
  async () => {
    const world = await night('echo "$text" > $id');
    const first = await runList(
      world,
      "- [ ] One\n- [ ] Two\n  old\n- [ ] Three\n",
      world.ada,
      "--max-runs",
      "1",
    );
    assert.equal(first.status, 1, first.stderr);
    await runJson(world.ada, ["queue", "enqueue", "todo", "By hand", "--id", "own"]);
    const { json } = await runList(
      world,
      "- [ ] One\n- [ ] Two\n  new\n- [x] Three\n",
      world.ada,
      "--json",
    );
    const byTitle = Object.fromEntries(json.jobs.map((job) => [job.title, job]));
    assert.deepEqual(["Two", "Three", "By hand"].map((title) => byTitle[title].state), [
      "landed",
      "waiting",
      "landed",
    ]);
    assert.equal(world.show(byTitle.Two.id), "Two\n\nnew");
    assert.doesNotMatch(git(world.origin.dir, "log", "--all", "--format=%B"), /\bnew\b/);
  },
);

scenario("a bad list creates no queue", async () => {
  const world = await night("touch $id");
  const { status, stderr } = await runList(world, '[{"number": 1,\n"title": }]');
  assert.match(stderr, /line 2/);
  assert.deepEqual([status, (await run(world.ada, ["queue", "ls"])).stdout], [2, "night\n"]);
  const missing = await run(world.ada, ["run", "todo", "--from", "nowhere.md", "--", "true"]);
  assert.match(missing.stderr, /nowhere\.md/);
  assert.doesNotMatch(missing.stderr, /internal|bug/);
});

scenario("a job that two machines have enqueued at once lands once, and both succeed", async () => {
  const gate = makeGate();
  const env = { AGENTQ_BACKEND: `sqlite:${join(tempDir(), "jobs.db")}` };
  const world = await night(`echo done >> work; ${gate.shell}`, { env });
  const first = runList(world, issues({ 1: "Work" }));
  await gate.reached();
  await runJson(world.ada, ["queue", "enqueue", "todo", "Work", "--id", "issue-1"]);
  gate.open();
  const { status, stdout } = await first;
  assert.deepEqual([status, world.runs().length, world.show("work")], [0, 1, "done"], stdout);
  assert.match(git(world.origin.dir, "log", "--format=%B", "main"), /^Job-Id: issue-1$/m);
});

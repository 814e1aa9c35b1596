/** `run --from`: a night from a list, which can be repeated on any machine. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { git, tempDir, write } from "../../helpers/git.ts";
import { makeAgent, run, runJson, start } from "../harness/agent.ts";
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
    assert.match(first.stdout, /: 2 of 2 jobs landed\n/, first.stderr);
    assert.equal((await run(world.ada, ["run", "todo", "--status"])).stdout, first.stdout);
    assert.match(first.stderr, /^\S+: added: One\n\S+: added: Two$/m);
    const second = await runList(world, `${list}- [ ] Three\n`, otherMachine(world), "--json");
    assert.match(second.stderr, /: skipped: Two, because it landed on \d{4}-.* UTC$/m);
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

scenario(
  "an item that has changed since it landed needs a person, and stops no other",
  async () => {
    const world = await night('echo "$text" >> $id; echo "$prompt" > $MARKS/prompt');
    await runList(world, issues({ 1: "Fix the export" }));
    const list = issues({ 0: "New", 1: "Fix the import" });
    const { status, json } = await runList(world, list, world.ada, "--json");
    const changed = json.jobs.find(({ id }) => id === "issue-1");
    assert.deepEqual([status, changed.state, world.show("issue-0")], [1, "needs-person", "New"]);
    assert.equal((await world.follow(changed.command)).status, 0);
    for (const _night of [1, 2]) {
      const { status, stdout, stderr } = await runList(world, list);
      assert.equal(status, 0);
      assert.match(stdout, /: 2 of 2 jobs landed\n/);
      assert.doesNotMatch(stderr, /needs a person/);
    }
    const { jobs } = await runJson(world.ada, ["run", "todo", "--status", "fix", "the"]);
    assert.deepEqual(jobs.map(({ title }) => title), ["Fix the import"]);
    assert.equal(world.show("issue-1"), "Fix the export\nFix the import");
    assert.match(readFileSync(join(world.marks, "prompt"), "utf8"), /landed with an earlier text/);
  },
);

scenario("a blocked item that lands from another machine is no problem here", async () => {
  const world = await night(
    "if test $id != page && once $id; then echo Why > .agentq-blocked; else touch $id; fi",
  );
  const list = issues({ 1: "One", 2: "Two" });
  await runList(world, list);
  await runJson(world.ada, ["queue", "enqueue", "todo", "--id", "page", "Page\nAfter: issue-2"]);
  await runList(world, list);
  const other = otherMachine(world);
  assert.doesNotMatch((await run(other, ["run", "todo", "--status"])).stderr, /create/);
  assert.equal((await runList(world, list, other)).status, 0);
  const retry = (id) => run(world.ada, ["queue", "failed", "retry", "todo", id, "--note", "So"]);
  await retry("issue-1");
  const { status, stdout, stderr } = await runList(world, list);
  assert.match(stderr, /no agent got the note of the retry, because issue-1 had landed/);
  assert.match(stdout, /^landed +Page/m);
  assert.deepEqual([status, (await runJson(world.ada, ["status"])).problems], [0, []]);
  assert.equal((await run(world.ada, ["run", "todo", "--status"])).stdout, stdout);
  assert.match((await retry("issue-2")).stderr, /issue-2 has landed/);
});

scenario("a closed issue is no problem, and returns with its task", async () => {
  const world = await night("touch $id; if once $id; then touch broken; else rm -f broken; fi");
  const list = join(tempDir(), "list");
  const evening = (text, who = world.ada) => {
    writeFileSync(list, text);
    return run(who, ["run", "todo", "--from", list, "--repairs", "0", "--", world.program]);
  };
  const problems = async () => (await runJson(world.ada, ["status"])).problems.length;
  assert.deepEqual([(await evening(issues({ 1: "Fail" }))).status, await problems() > 0], [
    1,
    true,
  ]);
  assert.deepEqual([(await evening("[]")).status, await problems()], [0, 0]);
  assert.deepEqual([(await evening(issues({ 1: "Fail" }))).status, await problems()], [1, 1]);
  await runJson(world.ada, ["queue", "failed", "retry", "todo", "issue-1"]);
  assert.equal((await evening(issues({ 1: "Fail" }))).status, 0);
  assert.deepEqual(world.runs(), ["issue-1 job", "issue-1 repair"]);
});

scenario("a waiting task that is set aside does not land, and returns as it is", async () => {
  const gate = makeGate();
  const world = await night("echo done >> $id", {
    check: `test -e $MARKS/go || { ${gate.shell}; }`,
  });
  const list = join(tempDir(), "list");
  const args = ["run", "todo", "--from", list, "--grace", "0", "--", world.program];
  writeFileSync(list, issues({ 1: "One" }));
  const worker = start(world.ada, args);
  await gate.reached();
  worker.kill("SIGTERM");
  await worker.done;
  writeFileSync(join(world.marks, "go"), "");
  writeFileSync(list, issues({ 2: "Two" }));
  assert.equal((await run(world.ada, args)).status, 0);
  assert.ok(!world.files().includes("issue-1"));
  writeFileSync(list, issues({ 1: "One" }));
  assert.equal((await run(world.ada, args)).status, 0);
  assert.deepEqual([world.show("issue-1"), world.runs().length], ["done", 2]);
});

scenario("a refused job that is edited and retried gets its work as the patch", async () => {
  const world = await night(
    "case $text in *again*) reuse; rm broken ;; *) echo 1 > work; touch broken ;; esac",
  );
  await runList(world, issues({ 1: "Try" }), world.ada, "--repairs", "0");
  await runJson(world.ada, ["queue", "failed", "retry", "todo", "issue-1"]);
  for (const _night of [1, 2]) {
    const { status, stdout, stderr } = await runList(world, issues({ 1: "Try again" }));
    assert.equal(status, 0, stdout + stderr);
  }
  assert.deepEqual([world.show("work"), world.runs().length], ["1", 2]);
});

scenario("a cancelled job stays out of every night until it is retried by name", async () => {
  const world = await night("touch $id");
  const list = issues({ 1: "Wanted", 2: "Unwanted" });
  await runList(world, list, world.ada, "--max-runs", "1");
  for (const words of ["cancel todo issue-2", "failed retry todo --all", "failed prune todo"]) {
    await runJson(world.ada, ["queue", ...words.split(" ")]);
  }
  const { status, json } = await runList(world, list, world.ada, "--json");
  assert.deepEqual([status, json.jobs.map(({ state }) => state)], [1, ["landed", "removed"]]);
  assert.deepEqual((await runJson(world.ada, ["status"])).problems, []);
  assert.equal(json.jobs[1].command, null);
  await runJson(world.ada, ["queue", "failed", "retry", "todo", "issue-2"]);
  assert.equal((await runList(world, list)).status, 0);
});

scenario("a preview says what each item would do, and changes nothing", async () => {
  const world = await night("touch $id");
  assert.equal((await runList(world, "One", world.ada, "--dry-run")).status, 0);
  assert.equal((await run(world.ada, ["queue", "ls"])).stdout, "night\n");
  await runList(world, "- [ ] One\n- [ ] Two\n- [ ] Three\n", world.ada, "--max-runs", "2");
  const list = "- [ ] One\n- [ ] Two\n  - [ ] More\n- [x] Three\n- [ ] Four\n";
  const { json } = await runList(world, list, world.ada, "--dry-run", "--json");
  assert.deepEqual(json.items.map(({ line, title, action }) => `${line} ${title} ${action}`), [
    "1 One skip",
    "2 Two hold",
    "5 Four add",
    "null Three set-aside",
  ]);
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
    const { jobs } = await runJson(world.ada, ["run", "todo", "--status", "Three"]);
    assert.ok(jobs[0].isSetAside);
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

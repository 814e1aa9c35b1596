/** `agentq run`, from a list of jobs to landed work. */
import assert from "node:assert/strict";
import { git } from "../../helpers/git.ts";
import { run, runJson } from "../harness/agent.ts";
import { scenario } from "../harness/scenario.ts";
import { night } from "./world.ts";

scenario(
  "jobs land after their repairs and dependencies, and the summary names the rest",
  async () => {
    const world = await night(`case $id:$round in
    api:job) echo xml > api; touch broken ;;
    api:repair) case $text in *"agentq reopen"*) ;; *"verify command failed"*"Return JSON"*) rm broken; echo json > api ;; esac ;;
    page:job) cp api page ;;
    hopeless:*) date +%N >> broken ;;
  esac`);
    await world.enqueue("page", "After: api\nFix #12 [skip ci]");
    await world.enqueue("api", "Add the API\nReturn JSON.");
    await world.enqueue("idle");
    await world.enqueue("hopeless");
    const { status, stdout, stderr } = await run(
      world.ada,
      world.args(["--concurrency", "2", "--repairs", "1"]),
    );
    assert.deepEqual([status, stdout.replace(/, until \w+ [\d:]+:/, ":").split("\n")], [1, [
      "night on main: 2 of 4 jobs landed, 1 with no change, 1 failed",
      "",
      "failed     Do hopeless  1 file  +2 -0  2 starts",
      "           it has not landed: verify command failed",
      "           a required check in agentq.json exited 1: :; test ! -e broken",
      "           agentq queue failed retry night hopeless",
      "no change  Do idle",
      "           the agent changed nothing",
      "           agentq queue failed retry night idle",
      "",
      "landed     Add the API  1 file  +1 -0",
      "landed     Fix (#12) (skip ci)  1 file  +1 -0",
      "",
      "To give up a job of a list, tick its box.",
      "For a job's log: agentq run night --status TITLE",
      "For the diffs: agentq report --branch main --out ~/night.html",
      "",
    ]], stderr);
    assert.match(stderr, /^\d\d:\d\d {2}working +Add the API: repair: a required check /m);
    assert.equal(world.show("page"), "json");
    assert.deepEqual(world.runs().filter((line) => line.startsWith("hopeless")), [
      "hopeless job",
      "hopeless repair",
    ]);
    const messages = git(world.origin.dir, "log", "--format=%B", "main");
    assert.match(messages, /^Fix \(#12\) \(skip ci\)$/m);
    assert.doesNotMatch(messages, /Return JSON/);
    assert.equal((await world.follow("agentq queue failed retry night idle")).status, 0);
    assert.match(
      (await world.follow("agentq show --key hopeless")).stdout,
      /verify command failed/,
    );
  },
);

scenario("a retried dead letter whose work has landed is not done again", async () => {
  const world = await night("echo 1 >> done; touch broken");
  await world.enqueue("job-1");
  await world.run(1, "--repairs", "0");
  const repaired = await world.follow("agentq reopen 0 && rm broken && agentq submit");
  assert.equal(repaired.status, 0, repaired.stderr);
  await runJson(world.ada, ["queue", "failed", "retry", "night", "job-1"]);
  const { status, json } = await world.startRun().done;
  assert.equal(json.jobs[0].outcome, "landed-earlier");
  assert.deepEqual([status, world.runs().length, world.show("done")], [0, 1, "1"]);
});

const WITH_GIT = "PATH=$PATH:/usr/bin; set -e";

for (const branch of ["work", "main"]) {
  scenario(`a failed job's commit on ${branch} does not land with the next job`, async () => {
    const world = await night(`${WITH_GIT}
      git switch -q ${branch} 2>/dev/null || git switch -qc ${branch}
      echo ok > $id; git add -A; git commit -qm "Add $id"; [ $id = good ] || exit 65`);
    await world.enqueue("bad");
    await world.enqueue("good");
    await world.run(1, "--fail-status", "65");
    assert.equal(git(world.origin.dir, "ls-tree", "--name-only", "main", "bad", "good"), "good");
  });
}

scenario("a retry can create the branch that the first attempt made", async () => {
  const world = await night(
    `${WITH_GIT}; git checkout -qb agent/$id; if once first; then exit 1; fi; echo ok > $id`,
  );
  await world.enqueue("one");
  await world.run();
  assert.equal(world.show("one"), "ok");
});

scenario("the edits of a failed repair do not land with the next attempt", async () => {
  const world = await night(`case $round in
    job) echo ok > work; touch broken ;;
    repair) if once repair; then touch junk; echo half > work; exit 1; fi; rm broken ;;
  esac`);
  await world.enqueue("a");
  await world.run(0, "--repairs", "1");
  assert.equal(git(world.origin.dir, "ls-tree", "--name-only", "main", "junk"), "");
  assert.equal(world.show("work"), "ok");
});

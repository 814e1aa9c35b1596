/** A job that changes `agentq.json`, or the permissions of an agent program, needs a person. */
import assert from "node:assert/strict";
import fs from "node:fs";
import { join } from "node:path";
import { write } from "../../helpers/git.ts";
import { runJson } from "../harness/agent.ts";
import { makeGate } from "../harness/faults.ts";
import { scenario } from "../harness/scenario.ts";
import { night } from "./world.ts";

const WITH_GIT = "PATH=$PATH:/usr/bin";
const WEAKEN = `${WITH_GIT}; sed -i 's/test ! -e broken/true/' agentq.json`;

scenario("the job keeps its clone, a retry is no consent, and the command lands it", async () => {
  const world = await night(WEAKEN);
  await world.enqueue("a");
  assert.match((await world.run(1)).a.reason, /changes agentq\.json.* needs a person/);
  await runJson(world.ada, ["queue", "failed", "retry", "night", "a"]);
  const { a } = await world.run(1);
  assert.deepEqual([a.outcome, world.runs()], ["dead-letter", ["a job"]]);
  assert.match(world.show("agentq.json"), /broken/);
  assert.equal((await world.follow(a.command)).status, 0);
  assert.doesNotMatch(world.show("agentq.json"), /broken/);
});

scenario("the agent's own submit stops too, in the clone and in a linked worktree", async () => {
  const world = await night(`${WITH_GIT}
    test $id = clone || { git worktree add -q --detach ../linked; cd ../linked; }
    ${WEAKEN}; agentq submit -m Weaken --json > $MARKS/$id; exit 65`);
  for (const id of ["clone", "linked"]) await world.enqueue(id);
  await world.run(1);
  for (const id of ["clone", "linked"]) {
    const { error } = JSON.parse(fs.readFileSync(join(world.marks, id), "utf8"));
    assert.deepEqual([error.code, error.retryable], ["job-changes-settings", undefined]);
    assert.doesNotMatch(error.hint, /submit|AGENTQ/);
  }
  assert.match(world.show("agentq.json"), /broken/);
});

scenario("new permissions wait for a person, whoever submits them", async () => {
  const world = await night(`${WITH_GIT}; mkdir -p .claude/hooks; echo $id > .claude/hooks/$id
    test $id = run || agentq submit -m Widen --json > $MARKS/own; exit 0`);
  for (const id of ["own", "run"]) await world.enqueue(id);
  const jobs = await world.run(1);
  const { error } = JSON.parse(fs.readFileSync(join(world.marks, "own"), "utf8"));
  assert.equal(error.code, "job-changes-settings");
  assert.deepEqual(world.files(), ["agentq.json", "list"]);
  for (const id of ["own", "run"]) {
    assert.match(jobs[id].reason, /changes \.claude\/hooks\/\w+, from which .* needs a person/);
    assert.equal((await world.follow(jobs[id].command)).status, 0);
    assert.equal(world.show(`.claude/hooks/${id}`), id);
  }
});

scenario("review of agentq.json alone does not let new permissions pass", async () => {
  const world = await night(`${WEAKEN}; echo '{"a": 1}' > .mcp.json`, {
    settings: { review: ["/agentq.json"] },
  });
  await world.enqueue("a");
  assert.match((await world.run(1)).a.reason, /^the job changes \.mcp\.json, from which/);
});

scenario("a job lands once its agent has undone the edit", async () => {
  const world = await night(`${WEAKEN}; touch work; agentq submit -m Work && exit 65
    git checkout -q origin/main -- agentq.json`);
  await world.enqueue("a");
  await world.run();
  assert.deepEqual(world.files(), ["agentq.json", "list", "work"]);
  assert.match(world.show("agentq.json"), /broken/);
});

scenario("a job that only reformats the file lands", async () => {
  const world = await night(`${WITH_GIT}; sed -i 's/^{/{\\t/' agentq.json`);
  await world.enqueue("a");
  await world.run();
  assert.match(world.show("agentq.json"), /^\{\t/);
});

scenario("where review covers the file, the task waits for approval instead", async () => {
  const world = await night(WEAKEN, { settings: { review: ["*.json"] } });
  await world.enqueue("a");
  const { json } = await world.startRun().done;
  assert.equal(json.jobs[0].outcome, "approval");
});

scenario("a change of the branch's settings is not the job's, merged or not", async () => {
  for (const afterwards of [":", "git pull -q --no-rebase --no-edit || exit 65"]) {
    const gate = makeGate();
    const world = await night(
      `${WITH_GIT}; touch work; git add -A; git commit -qm Work; ${gate.shell}; ${afterwards}`,
    );
    await world.enqueue("a");
    const worker = world.startRun();
    await gate.reached();
    write(world.ada.dir, "agentq.json", '{"requires": "0.17", "verify": "true"}');
    // The variable names another clone, so this call is no job's.
    const env = { AGENTQ_JOB_CLONE: world.clones()[0] };
    await runJson(world.ada, ["submit", "-m", "Change the check"], 0, { env });
    gate.open();
    const { status, stdout } = await worker.done;
    assert.equal(status, 0, stdout);
  }
});

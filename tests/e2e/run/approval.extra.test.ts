/** `run --wait-for-approval` */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { write } from "../../helpers/git.ts";
import { run, runJson } from "../harness/agent.ts";
import { scenario, until } from "../harness/scenario.ts";
import { makeProject, settingsOf } from "../recipes/project.ts";
import { APPROVE, reject, withLoop } from "../recipes/reviewer.ts";
import { night } from "./world.ts";

const TITLES = [..."ABCDEFGHIJ"];
const REJECTED = ["B", "E", "J"];
const NIGHT = "agentq run night --from ~/TODO.md --wait-for-approval 600 --concurrency 2 -- agent";

for (const isKilled of [false, true]) {
  scenario(`ten jobs land after three rejections${isKilled ? " and a kill" : ""}`, async () => {
    const { ada, bot } = makeProject({ settings: settingsOf("review") });
    write(ada.home, "TODO.md", TITLES.map((title) => `- [ ] ${title}\n`).join(""));
    ada.install(
      "agent",
      `echo $AGENTQ_KEY >> ${ada.home}/starts; grep -c 'Say more' >> $AGENTQ_KEY.txt || :`,
    );
    if (isKilled) {
      const first = ada.start(`exec ${NIGHT}`);
      await until("ten jobs to wait", async () => {
        const status = await ada("agentq run night --status || :");
        return status.match(/it waits for approval/g)?.length === 10;
      }, 300);
      first.child.kill("SIGKILL");
      await first.done;
    }
    const answers = Object.fromEntries(
      TITLES.map((
        title,
      ) => [title, [REJECTED.includes(title) ? reject("Say more") : [], APPROVE].flat()]),
    );
    await withLoop(bot, answers, () => ada(NIGHT));
    assert.deepEqual((await ada.tasks()).map(({ state }) => state), Array(10).fill("landed"));
    assert.equal(await ada("wc -l < ~/starts"), "13\n");
    const repaired = await ada("git pull -q; grep -lx 1 ?-*.txt | cut -c 1 | tr a-z A-Z");
    assert.deepEqual(repaired.trim().split("\n"), REJECTED);
  });
}

const WAIT = ["--wait-for-approval", "600"];

async function reviewed(script = 'echo "$prompt" > $MARKS/prompt; echo $round >> $id') {
  const world = await night(script, { settings: { review: ["*"] } });
  const { ada } = world;
  const taskOf = async (key: string) => (await run(ada, ["status", "--key", key, "--json"])).json;
  const jobOf = async (id: string) =>
    (await run(ada, ["run", "night", "--status", id, "--json"])).json?.jobs?.[0];
  const waiting = (id: string) =>
    until(`${id} to wait`, async () =>
      (await taskOf(id))?.needs === "approval" &&
      (await jobOf(id))?.reason === "it waits for approval");
  async function answer(id: string, ...words: string[]) {
    await waiting(id);
    const done = await run(ada, [...words, "--key", id]);
    assert.ok(done.status !== 2, done.stderr);
  }
  return {
    ...{ ...world, taskOf, jobOf, waiting },
    approve: (id: string) => answer(id, "approve", "--yes", "--no-wait"),
    sendBack: (id: string) => answer(id, "cancel", "--reason", "Changes requested: Say more"),
    decline: (id: string) => answer(id, "cancel", "--reason", "No"),
  };
}

const outcomesOf = ({ json }) =>
  Object.fromEntries(json.jobs.map(({ id, outcome }) => [id, outcome]));

scenario(
  "a job that waits holds up only its followers, and a declined one is removed",
  async () => {
    const world = await reviewed();
    await world.enqueue("a");
    await world.enqueue("after", "Follow\nAfter: a");
    await world.enqueue("b");
    const { done } = world.startRun(...WAIT);
    await world.decline("b");
    assert.deepEqual(world.runs(), ["a job", "b job"]);
    await world.approve("a");
    await world.approve("after");
    assert.deepEqual(outcomesOf(await done), { a: "landed", after: "landed", b: "removed" });
    assert.equal((await done).status, 1);
    assert.equal(await world.deadLetters(), "");
  },
);

scenario(
  "requested changes use up the repairs, and the job then shows the last request",
  async () => {
    const world = await reviewed();
    await world.enqueue("a");
    const { done } = world.startRun(...WAIT, "--repairs", "1");
    await world.sendBack("a");
    await world.sendBack("a");
    const [{ state, failure }] = (await done).json.jobs;
    assert.deepEqual([state, failure], ["failed", "Changes requested: Say more"]);
    assert.deepEqual(world.runs(), ["a job", "a repair"]);
    assert.doesNotMatch(readFileSync(join(world.marks, "prompt"), "utf8"), /approve/);
  },
);

scenario("a repair that changes nothing gets no second review", async () => {
  const world = await reviewed("echo same > $id");
  await world.enqueue("a");
  const { done } = world.startRun(...WAIT);
  await world.sendBack("a");
  assert.equal((await done).json.jobs[0].state, "failed");
  assert.equal((await world.taskOf("a")).tickets.length, 1);
});

scenario("once no start is left, an approved job still lands, and no repair begins", async () => {
  const world = await reviewed();
  for (const id of ["a", "b", "c"]) await world.enqueue(id);
  const { done } = world.startRun(...WAIT, "--max-runs", "2");
  await world.waiting("b");
  await world.sendBack("a");
  await world.approve("b");
  assert.deepEqual(outcomesOf(await done), { a: "unfinished", b: "landed", c: "unfinished" });
  assert.deepEqual(world.runs(), ["a job", "b job"]);
});

scenario("a stopped wait goes on, ends with its time, and begins again with the list", async () => {
  const world = await reviewed();
  write(world.marks, "list", '[{"number": 1, "title": "Speak"}]');
  const list = ["--from", join(world.marks, "list")];
  const stopped = world.startRun(...list, ...WAIT);
  await world.waiting("issue-1");
  stopped.kill("SIGTERM");
  assert.deepEqual(outcomesOf(await stopped.done), { "issue-1": "unfinished" });
  const jobs = await world.run(1, ...list, "--wait-for-approval", "1");
  assert.equal(jobs["issue-1"].outcome, "approval");

  const { done } = world.startRun(...list, ...WAIT);
  await world.approve("issue-1");
  assert.equal((await done).status, 0);
  assert.deepEqual([world.runs(), world.show("issue-1")], [["issue-1 job"], "job"]);
});

scenario("the cancel of a job that waits withdraws its task, and ends the run", async () => {
  const world = await reviewed();
  await world.enqueue("a");
  const { done } = world.startRun(...WAIT);
  await world.waiting("a");
  await runJson(world.ada, ["queue", "cancel", "night", "a", "--running"]);
  // The run may end between the removal of the message and that of the task.
  assert.equal((await done).status, 1);
  assert.equal((await world.jobOf("a")).outcome, "removed");
  assert.equal((await world.taskOf("a")).ended.cause, "cancelled");
});

scenario("the repair of an approved job's conflict or failure needs a new approval", async () => {
  const world = await reviewed(`case $id$round in
    ajob) echo a > list ;;
    bjob) echo b > list; touch broken ;;
    *) if once merged; then echo a b > list; else rm broken; fi ;;
  esac`);
  for (const id of ["a", "b"]) await world.enqueue(id);
  const { done } = world.startRun(...WAIT, "--repairs", "1");
  await world.waiting("b");
  for (const id of ["a", "b", "b", "b"]) await world.approve(id);
  assert.equal((await done).status, 0);
  assert.deepEqual(
    (await world.taskOf("b")).tickets.map(({ state }) => state),
    ["approval", "conflict", "approval", "failed", "approval", "landed"],
  );
  assert.equal(world.show("list"), "a b");
});

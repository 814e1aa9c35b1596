/** The last release and this version in one queue. */
import assert from "node:assert/strict";
import { installingProject } from "../e2e/checks/installing.ts";
import { agentCommit, makeAgent, run, runJson } from "../e2e/harness/agent.ts";
import { makeOrigin } from "../e2e/harness/origin.ts";
import { scenario } from "../e2e/harness/scenario.ts";
import { git } from "../helpers/git.ts";
import { releasedBinary } from "../helpers/released.ts";

const released = () => ({ binary: releasedBinary() });

function fleet(verify, contents) {
  const settings = { requires: "0.15", verify, parallel: 4, batch: 8, method: "squash" };
  const origin = makeOrigin({ files: { "agentq.json": JSON.stringify(settings) } });
  const agents = contents.map(() => makeAgent(origin));
  agents.forEach((agent, i) => agentCommit(agent, { [`change-${i}`]: contents[i] }));
  return { origin, agents };
}

scenario("the last release and this version land in one parallel queue", async () => {
  const { agents } = fleet("! grep -qs bad change-*", ["good", "good", "bad", "good"]);
  const old = released();
  const done = await Promise.all(
    agents.map((agent, i) => run(agent, ["submit"], i % 2 ? old : {})),
  );
  assert.deepEqual(done.map(({ status }) => status), [0, 0, 1, 0]);
});

scenario("the last release and this version finish each other's tasks", async () => {
  const origin = makeOrigin();
  const [a, b] = [makeAgent(origin), makeAgent(origin)];
  const old = released();
  await runJson(a, ["init", "--verify-cmd", "! grep -qs bad change-*"], 0, old);
  await runJson(a, ["submit", "-m", "Set up agentq"]);

  for (const [task, author, other] of [["old", old, {}], ["new", {}, old]]) {
    await runJson(a, ["start"], 0, author);
    agentCommit(a, { [`change-${task}`]: "bad" });
    await runJson(a, ["submit", "--no-wait", "--key", task], 0, author);
    await runJson(b, ["land"], 0, other);
    await runJson(b, ["reopen", "--next"], 0, other);
    agentCommit(b, { [`change-${task}`]: "good" });
    await runJson(b, ["submit", "--no-wait"], 0, other);
    await runJson(a, ["wait", "--key", task], 0, author);
    assert.equal(git(origin.dir, "show", `main:change-${task}`), "good");
  }
});

scenario("the last release and this version land each other's tickets", async () => {
  const settings = { requires: "0.15", verify: ["! grep -qs bad change-*"], method: "squash" };
  const origin = makeOrigin({ files: { "agentq.json": JSON.stringify(settings) } });
  const old = released();
  for (const [name, author, lander] of [["old", old, {}], ["new", {}, old]]) {
    for (const [content, status] of [["good", 0], ["bad", 1]]) {
      const agent = makeAgent(origin);
      agentCommit(agent, { [`change-${name}-${content}`]: content });
      const { ticket } = await runJson(agent, ["submit", "--no-wait"], 0, author);
      await runJson(makeAgent(origin), ["land"], 0, lander);
      await runJson(agent, ["wait", String(ticket)], status, author);
    }
  }
  const files = git(origin.dir, "ls-tree", "--name-only", "main").split("\n");
  assert.deepEqual(files, ["agentq.json", "change-new-good", "change-old-good"]);
});

scenario("the last release and this version finish each other's jobs in the origin", async () => {
  const origin = makeOrigin();
  const agent = makeAgent(origin);
  const old = released();
  const queue = (options, ...args: string[]) =>
    runJson(agent, ["queue", ...args, "--backend", "origin:"], 0, options);

  await queue({}, "create", "jobs");
  for (const [id, producer, consumer] of [["old", old, {}], ["new", {}, old]]) {
    await queue(producer, "enqueue", "jobs", `${id} data`, "--id", id);
    assert.equal((await queue(consumer, "dequeue", "jobs", "--owner", "ada")).data, `${id} data`);
    await queue(producer, "ack", "jobs", id, "--owner", "ada");
  }
  const { pending, processing } = await queue(old, "status", "jobs");
  assert.deepEqual([pending, processing], [0, 0]);
});

scenario("the last release and this version use each other's installation", async () => {
  const project = installingProject({ settings: { requires: "0.15" } });
  const agent = project.clone();
  const old = released();
  const counts = [];
  for (const [version, files] of [[old], [{}], [{}, { "package-lock.json": "2" }], [old]]) {
    const { status, stderr } = await project.submit(agent, files, version);
    assert.equal(status, 0, stderr);
    counts.push(project.installs());
  }
  assert.deepEqual(counts, [1, 1, 2, 2]);
});

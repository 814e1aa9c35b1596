/** The `problems` of `status`, and their commands, which are run as printed. */
import assert from "node:assert/strict";
import { renameSync } from "node:fs";
import { statusDocument } from "../../../src/landing/reports/documents/schemas.ts";
import { git } from "../../helpers/git.ts";
import { agentCommit, makeAgent, run, runJson } from "../harness/agent.ts";
import { makeOrigin } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";
import { writeHistory } from "./history.ts";

const problemsOf = async (agent, ...flags) =>
  statusDocument.parse(await runJson(agent, ["status", ...flags])).problems;
const codesOf = async (agent, ...flags) =>
  (await problemsOf(agent, ...flags)).map(({ code }) => code);

function submit(agent, name, flags, status = 0) {
  agentCommit(agent, { [name]: `${name}\n` }, `Add ${name}`);
  return runJson(agent, ["submit", ...flags], status);
}

/** Expects one problem, and runs its command. */
async function follow(agent, code) {
  const problems = await problemsOf(agent, "--limit", "0");
  assert.deepEqual(problems.map((one) => one.code), [code]);
  const { status, stderr } = await run(agent, problems[0].command.split(" ").slice(1));
  assert.equal(status, 0, stderr);
}

scenario("each problem of the queue or the outbox leads on to a landing", async () => {
  const origin = makeOrigin();
  const agent = makeAgent(origin);
  renameSync(origin.dir, `${origin.dir}.away`);
  await submit(agent, "a", ["--no-wait", "--offline"]);
  renameSync(`${origin.dir}.away`, origin.dir);
  await follow(agent, "undelivered");
  await runJson(agent, ["pause"]);
  await follow(agent, "paused");
  await follow(agent, "no-lander");
  assert.deepEqual((await runJson(agent, ["status", "--check"])).problems, []);

  const queue = (await runJson(agent, ["status"])).snapshot.queue;
  await submit(agent, "b", ["--no-wait"]);
  const ref = git(origin.dir, "for-each-ref", "--format=%(refname)", "refs/weave").split("\n")
    .find((name) => name.includes("queue"));
  git(origin.dir, "update-ref", ref, queue);
  await follow(agent, "ticket-lost");
  assert.deepEqual(await codesOf(agent), []);

  git(origin.dir, "update-ref", "refs/heads/main", "main~");
  assert.deepEqual(await codesOf(agent), ["branch-rewound"]);
});

scenario(
  "a refused task is a problem in every clone, for the text, --check and Prometheus",
  async () => {
    const origin = makeOrigin();
    const [author, other] = [makeAgent(origin), makeAgent(origin)];
    await submit(author, "bad", ["--key", "job-1", "--verify-cmd", "! test -e bad"], 1);
    const [{ code, number, key, reason, message, hint }] = await problemsOf(other);
    assert.deepEqual([code, number, key, reason], [
      "needs-repair",
      0,
      "job-1",
      "verify command failed",
    ]);
    assert.ok((await run(other, ["status"])).stdout.startsWith(`problem: ${message}\n  ${hint}\n`));
    // A third answer would come from the cache.
    for (let i = 0; i < 3; i++) await runJson(other, ["status", "--check"], 1);
    assert.equal((await runJson(other, ["status", "--check", "0"], 64)).error.code, "usage");
    const { stdout } = await run(other, ["stats", "--prometheus"]);
    assert.match(stdout, /^agentq_landing_problems\{.*code="needs-repair"\} 1$/m);
    assert.match(stdout, /^agentq_landing_problems\{.*code="paused"\} 0$/m);
    assert.match(stdout, /^agentq_landing_problems_needing_person\{.*code="needs-repair"\} 0$/m);

    await follow(other, "needs-repair");
    await follow(author, "needs-repair");
    await runJson(author, ["cancel", "0"]);
    assert.deepEqual(await codesOf(author), []);
  },
);

scenario("a background submit raises no problem, here or on another machine", async () => {
  const origin = makeOrigin();
  const env = { AGENTQ_LEASE_TTL: "120" };
  const agents = [makeAgent(origin, { env }), makeAgent(origin, { env })];
  await submit(agents[0], "a", ["--background", "--verify-cmd", "true"]);
  await until("the landing", async () => {
    const all = await Promise.all(agents.map((agent) => runJson(agent, ["status"])));
    assert.deepEqual(all.flatMap(({ problems }) => problems), []);
    return all.every(({ complete }) => complete);
  });
});

scenario("the cache does not keep a lander or a waiting submitter alive", async () => {
  const at = Date.now();
  const agentq = { ttl: 5000 };
  const running = { first: 0, last: 0, machine: "m1", startedAt: at, at };
  const locks = [{ holder: "lander-1", at, agentq: { ...agentq, running } }, {
    holder: null,
    at,
    agentq,
  }];
  await Promise.all(locks.map(async (lock) => {
    const origin = makeOrigin();
    writeHistory(origin, [{ submittedAt: at }], lock);
    const agent = makeAgent(origin);
    const status = await until("the alarm", async () => {
      // With an option, the binary runs, which alone has the cache.
      const now = JSON.parse((await run(agent, ["status", "--json"], { env: {} })).stdout);
      return now.problems.length > 0 && now;
    });
    assert.ok(Date.now() > at + agentq.ttl);
    assert.deepEqual([status.problems[0].code, status.tickets[0].stage], ["no-lander", "waiting"]);
  }));
});

scenario(
  "a cancel by somebody else is a problem of the task's owner, and one's own is none",
  async () => {
    const origin = makeOrigin();
    const [owner, other] = [makeAgent(origin), makeAgent(origin)];
    await submit(other, "a", ["--no-wait"]);
    await runJson(other, ["abandon", "0"]);
    assert.deepEqual([await codesOf(other), await codesOf(owner)], [[], []]);

    await submit(owner, "b", ["--no-wait", "--key", "job"]);
    await runJson(other, ["cancel", "1"]);
    await run(other, ["land"]);
    const [{ code, key, command }, ...more] = await problemsOf(owner);
    assert.deepEqual([code, key, command, more], ["task-ended", "job", "agentq wait", []]);
    assert.match((await run(owner, ["wait"])).stdout, /agentq abandon 1/);
    await runJson(owner, ["abandon", "1"]);
    assert.deepEqual(await codesOf(owner), []);
  },
);

scenario("a refusal on another branch is a problem of its worktree", async () => {
  const origin = makeOrigin();
  git(origin.dir, "branch", "release", "main");
  const agent = makeAgent(origin);
  await submit(agent, "a", ["--branch", "release", "--verify-cmd", "false"], 1);
  assert.deepEqual(await codesOf(agent), ["task-elsewhere"]);
  assert.deepEqual(await codesOf(agent, "--branch", "release"), ["needs-repair"]);
});

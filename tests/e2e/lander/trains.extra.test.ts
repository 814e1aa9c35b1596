/** Trains and detached runs through the binary. A check waits at a gate file, so that no test depends on timing. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { git, tempDir } from "../../helpers/git.ts";
import { agentCommit, makeAgent, run, start } from "../harness/agent.ts";
import { results } from "../harness/chains.ts";
import { logLines, makeOrigin } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";
import { weaveLandAll } from "../harness/weave.ts";

async function fleet(settings, contents) {
  const dir = tempDir();
  const [log, gate] = [join(dir, "log"), join(dir, "gate")];
  const verify =
    `echo $AGENTQ_TICKET >> ${log}; until test -e ${gate}; do sleep 0.05; done; ! grep -qs bad change-*`;
  const origin = makeOrigin({ files: { "agentq.json": JSON.stringify({ verify, ...settings }) } });
  const agents = [];
  for (const [i, content] of contents.entries()) {
    const agent = makeAgent(origin);
    agentCommit(agent, typeof content === "string" ? { [`change-${i}`]: content } : content);
    assert.equal((await run(agent, ["submit", "--no-wait"])).status, 0);
    agents.push(agent);
  }
  return {
    origin,
    agents,
    verify,
    runs: () => logLines(log),
    open: () => writeFileSync(gate, ""),
    reasons: () => results(origin).map(({ reason }) => reason),
    files: () => git(origin.dir, "ls-tree", "--name-only", "main").match(/change-\d+/g),
  };
}

scenario("a check outlives calls that time out or are killed, and runs once", async () => {
  const { agents: [agent], runs, open, reasons } = await fleet({}, ["good"]);
  const killed = start(agent, ["wait", "0"]);
  await until("the check to start", () => runs().length === 1);
  killed.kill("SIGKILL");
  await killed.done;
  assert.equal((await run(agent, ["wait", "0", "--wait-timeout", "1"])).status, 3);
  open();
  assert.equal((await run(agent, ["wait", "0"])).status, 0);
  assert.deepEqual([runs(), reasons()], [["0"], ["landed"]]);
});

scenario(
  "kill -9 of the holder inside a train loses no ticket and blames the right one",
  async () => {
    const { origin, agents, runs, open, reasons, files } = await fleet({ parallel: 4 }, [
      "good",
      "good",
      "bad",
      "good",
    ]);
    const holder = start(agents[0], ["wait", "0", "--no-detach"]);
    await until("the holder's run", () => runs().length === 1);
    const others = [1, 2, 3].map((i) => start(agents[i], ["wait", String(i), "--json"]));
    await until("four runs at once", () => new Set(runs()).size === 4);
    holder.kill("SIGKILL");
    await holder.done;
    open();
    const done = await Promise.all(others.map((one) => one.done));
    assert.deepEqual(done.map(({ status }) => status), [0, 1, 0]);
    assert.equal(done[1].json.blame, "ticket");
    assert.deepEqual(reasons(), ["landed", "landed", "verify command failed", "landed"]);
    assert.deepEqual(files(), ["change-0", "change-1", "change-3"]);
    git(origin.dir, "fsck", "--strict");
  },
);

scenario("a lander that knows only the three chains works in a queue with lanes", async () => {
  const { origin, agents, runs, open, reasons, files } = await fleet({ parallel: 2 }, [
    "good",
    "good",
  ]);
  const first = start(agents[1], ["wait", "1"]);
  // A run may start before its claim has been pushed.
  const isClaimed = () => /main\/spec\/1/.test(git(origin.dir, "for-each-ref"));
  await until("a claimed run", () => runs().length === 1 && isClaimed());
  first.kill("SIGTERM");
  await first.done;
  assert.match(git(origin.dir, "for-each-ref"), /main\/spec\/1/);
  weaveLandAll(origin, makeAgent(origin).dir);
  open();
  agentCommit(agents[1], { "change-2": "good" });
  assert.equal((await run(agents[1], ["submit"])).status, 0);
  assert.deepEqual(reasons(), ["landed", "landed", "landed"]);
  assert.deepEqual(files(), ["change-0", "change-1", "change-2"]);
});

scenario("a lane that holds garbage is ignored with a warning", async () => {
  const { origin, agents, open, reasons } = await fleet({ parallel: 2 }, ["good", "good"]);
  open();
  git(origin.dir, "update-ref", "refs/weave/main/spec/0", "main");
  git(origin.dir, "update-ref", "refs/weave/main/spec/1", "main:agentq.json");
  const landed = await run(agents[0], ["land"]);
  assert.equal(landed.status, 0, landed.stderr);
  assert.match(
    landed.stderr,
    /ignoring a malformed or oversized verdict in refs\/weave\/main\/spec\/0/,
  );
  assert.deepEqual(reasons(), ["landed", "landed"]);
});

scenario(
  "a ticket that changes agentq.json ends a batch, and the tickets behind it get its checks",
  async () => {
    const stricter = {
      "agentq.json": JSON.stringify({ verify: "! grep -qs old change-*", batch: 8 }),
    };
    const { agents, runs, open, reasons } = await fleet({ batch: 8 }, [
      "good",
      stricter,
      "old",
      "good",
    ]);
    open();
    assert.equal((await run(agents[0], ["land"])).status, 0);
    assert.deepEqual(runs(), ["0", "1"]);
    assert.deepEqual(reasons(), ["landed", "landed", "verify command failed", "landed"]);
  },
);

scenario(
  "a required check that names its ticket refuses two changes with one version",
  async () => {
    const verify =
      "echo $AGENTQ_TICKET; ! /usr/bin/git diff --quiet $AGENTQ_TIP HEAD -- VERSION || " +
      "test $AGENTQ_CANDIDATE = $AGENTQ_TIP";
    const changes = [0, 1].map((i) => ({ VERSION: "2", [`change-${i}`]: "x" }));
    const { agents, reasons } = await fleet(
      { verify, requires: "0.6", batch: 16, parallel: 8 },
      changes,
    );
    assert.equal((await run(agents[1], ["wait", "1"])).status, 1);
    assert.deepEqual(reasons(), ["landed", "verify command failed"]);
  },
);

scenario("a batch runs a command that names its candidate once for each ticket", async () => {
  const origin = makeOrigin({ files: { "agentq.json": '{"batch": 4}' } });
  const agents = [makeAgent(origin), makeAgent(origin)];
  const candidates = agents.map((agent, i) => agentCommit(agent, { [`change-${i}`]: "x" }));
  const command = `test $AGENTQ_CANDIDATE != ${candidates[0]}`;
  for (const agent of agents) await run(agent, ["submit", "--no-wait", "--verify-cmd", command]);
  await run(agents[0], ["land"]);
  assert.deepEqual(results(origin).map(({ reason }) => reason), [
    "verify command failed",
    "landed",
  ]);
});

scenario(
  "a check that fails only in another clone's environment does not refuse the ticket",
  async () => {
    const dir = tempDir();
    const [log, gate] = [join(dir, "log"), join(dir, "gate")];
    const verify =
      `test -z "$STRAY" && exit; echo began >> ${log}; until test -e ${gate}; do sleep 0.05; done; exit 1`;
    const origin = makeOrigin({ files: { "agentq.json": JSON.stringify({ verify }) } });
    const fit = makeAgent(origin);
    const odd = makeAgent(origin, { env: { AGENTQ_STATE: fit.state, STRAY: "1" } });
    agentCommit(fit, { one: "1" });
    assert.equal((await run(fit, ["submit"])).status, 0);
    agentCommit(fit, { two: "2" });
    await run(fit, ["submit", "--no-wait"]);
    const waiting = start(odd, ["wait", "1"]);
    await until("the other clone's run", () => logLines(log).length === 1);
    waiting.kill("SIGTERM");
    await waiting.done;
    writeFileSync(gate, "");
    assert.equal((await run(fit, ["wait", "1"])).status, 0);
  },
);

scenario(
  "a cancellation between two calls is reported, and not undone by repeating submit",
  async () => {
    const origin = makeOrigin();
    const [agent, operator] = [makeAgent(origin), makeAgent(origin)];
    agentCommit(agent, { x: "x" });
    const submit = ["submit", "--json", "--verify-cmd", "true"];
    assert.equal((await run(agent, [...submit, "--jobs", "0", "--wait-timeout", "0.2"])).status, 3);
    await run(operator, ["cancel", "0"]);
    await run(operator, ["land"]);
    const repeated = await run(agent, submit);
    assert.deepEqual([repeated.status, repeated.json.error.code], [1, "task-cancelled"]);
    assert.equal((await run(agent, submit)).json.error.code, "task-cancelled");
  },
);

scenario("a check of $AGENTQ_CANDIDATE refuses its ticket, and not the machine", async () => {
  const verify = "! /usr/bin/git grep -q unfinished $AGENTQ_CANDIDATE -- 'change-*'";
  const { origin, agents, files } = await fleet({ verify, parallel: 4, batch: 8 }, [
    "unfinished",
    "good",
  ]);
  assert.equal((await run(agents[1], ["wait", "1"])).status, 0);
  const [{ agentq }] = results(origin);
  assert.deepEqual([agentq.blame, agentq.unfit, files()], ["ticket", undefined, ["change-1"]]);
});

scenario("a failed test does not install the dependencies again", async () => {
  const installs = join(tempDir(), "installs");
  const verify = [{ run: "! grep -qs bad change-*" }];
  const setup = { run: `mkdir -p node_modules/x; echo x >> ${installs}`, inputs: ["deps.txt"] };
  const { agents: [agent], reasons } = await fleet({ requires: "0.5", retries: 1, setup, verify }, [
    { ".gitignore": "node_modules\n", "deps.txt": "x\n" },
  ]);
  await run(agent, ["wait", "0"]);
  agentCommit(agent, { "change-1": "bad" });
  await run(agent, ["submit"]);
  assert.deepEqual([reasons(), logLines(installs)], [["landed", "verify command failed"], ["x"]]);
});

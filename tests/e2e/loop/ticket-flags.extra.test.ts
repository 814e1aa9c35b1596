/** `--urgent` and `--allow-protected` on their way to a ticket, and `log --follow`. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { agentCommit, makeAgent, run, runJson, start } from "../harness/agent.ts";
import { submitAway } from "../harness/keeping.ts";
import { logLines, makeOrigin } from "../harness/origin.ts";
import { scenario, until } from "../harness/scenario.ts";
import { overOne } from "../harness/transports.ts";

const files = { "agentq.json": '{"verify":[{"run":"true"}],"batch":8,"protect":["ci"]}' };
const ticketsIn = (text) => text.split("\n").slice(0, -1).map((line) => JSON.parse(line).ticket);

/** Starts `log --follow`. The returned function stops it after `count` results and gives their tickets. */
async function follow(agent) {
  const follower = start(agent, ["log", "--follow", "--json"]);
  let text = "";
  follower.child.stdout.on("data", (chunk) => text += chunk);
  await until("the first read", () => follower.stderr() !== "");
  return async (count) => {
    await until("the results", () => ticketsIn(text).length >= count);
    follower.kill("SIGINT");
    const { status, stdout } = await follower.done;
    assert.equal(status, 130);
    return ticketsIn(stdout);
  };
}

overOne("https", "without settings, only a pause puts an urgent ticket first", async (make) => {
  const origin = make();
  async function queue(name, ...flags) {
    const agent = makeAgent(origin);
    agentCommit(agent, { [name]: "text" });
    const { warnings = [] } = await runJson(agent, ["submit", "--no-wait", ...flags]);
    return { agent, warnings };
  }
  const { agent } = await queue("ordinary");
  assert.match((await queue("first", "--urgent")).warnings[0], /waits for those ahead/);
  assert.equal((await runJson(agent, ["pause", "--allow-urgent"])).warnings, undefined);
  assert.deepEqual((await queue("second", "--urgent")).warnings, []);
  await runJson(agent, ["wait", "2"]);
  const stages = async () => (await runJson(agent, ["status"])).tickets.map(({ stage }) => stage);
  assert.deepEqual(await stages(), ["waiting", "landed", "landed"]);
  await runJson(agent, ["resume"]);
  assert.equal((await runJson(agent, ["wait", "0"])).outcome, "landed");
});

scenario("--pr refuses the flags that name another commit or need no host", async () => {
  const agent = makeAgent(makeOrigin());
  for (const flags of [["-m", "Work"], ["--candidate", "HEAD"], ["--offline"]]) {
    const { error } = await runJson(agent, ["submit", "--pr", "3", ...flags], 64);
    assert.match(error.message, /--pr cannot be combined/);
  }
});

scenario("a saved submission takes the latest flags, and a ticket keeps its own", async () => {
  const origin = makeOrigin({ files });
  const agent = makeAgent(origin);
  agentCommit(agent, { a: "a\n" });
  await submitAway(agent, origin);
  await submitAway(agent, origin, ["--urgent"]);
  await runJson(agent, ["flush"]);
  const { urgent, allowProtected } = await runJson(agent, ["show", "0"]);
  assert.deepEqual([urgent, allowProtected], [true, undefined]);
  const { warnings } = await runJson(agent, [
    "submit",
    "--no-wait",
    "--urgent",
    "--allow-protected",
  ]);
  assert.match(warnings[0], /without this --allow-protected/);
});

overOne("https", "log --follow prints each new result of a batch", async (make) => {
  const agent = makeAgent(make({ files }));
  agentCommit(agent, { old: "x\n" });
  await runJson(agent, ["submit"]);
  const stop = await follow(agent);
  for (const name of "abc") {
    agentCommit(agent, { [name]: "x\n" });
    await runJson(agent, ["submit", "--no-wait"]);
  }
  await run(agent, ["land"]);
  assert.deepEqual(await stop(3), [1, 2, 3]);
});

scenario("--allow-protected answers a refusal", async () => {
  const agent = makeAgent(makeOrigin({ files }));
  agentCommit(agent, { ci: "x\n" });
  await runJson(agent, ["submit", "--no-wait"], 1);
  await runJson(agent, ["try", "--allow-protected"]);
  assert.equal((await runJson(agent, ["submit", "--allow-protected"])).ticket, 1);
});

overOne(
  "https",
  "every command sees the result of a ticket that has overtaken another",
  async (make) => {
    const origin = make({ files });
    const [ada, ben] = [makeAgent(origin), makeAgent(origin)];
    const stop = await follow(ada);
    await runJson(ada, ["pause", "--allow-urgent"]);
    agentCommit(ada, { a: "a\n" });
    await runJson(ada, ["submit", "--no-wait"]);
    writeFileSync(join(ben.dir, "fix"), "x\n");
    const submit = ["submit", "-m", "Fix", "--urgent", "--wait-timeout", "60"];
    await runJson(ben, [...submit, "--no-wait"]);
    const { landed, urgent } = await runJson(ada, ["wait", "1", "--wait-timeout", "60"]);
    assert.equal(urgent, true);
    for (const args of [["submit", "--no-wait"], submit, ["log"], ["log", "--long"]]) {
      assert.equal((await runJson(ben, args)).landed, landed, args.join(" "));
    }
    assert.equal((await runJson(ben, ["cancel", "1"], 1)).landed, landed);
    assert.equal((await runJson(ben, ["show", "1"])).state, "landed");
    await runJson(ben, ["revert", "1", "--urgent"]);
    await runJson(ada, ["resume"]);
    agentCommit(ada, { b: "b\n" });
    await runJson(ada, ["submit"]);
    assert.deepEqual(await stop(4), [1, 2, 0, 3]);
    assert.deepEqual(ticketsIn((await run(ada, ["log", "--json"])).stdout), [3, 2, 1, 0]);
  },
);

scenario("an overtaken ticket keeps its run, and a wait for its job slot is visible", async () => {
  const origin = makeOrigin({ files });
  const [ada, ben] = [makeAgent(origin), makeAgent(origin)];
  const [starts, go] = ["starts", "go"].map((name) => join(ada.env.HOME, name));
  const check = `echo x >> ${starts}; until test -e ${go}; do sleep 0.1; done`;
  agentCommit(ada, { a: "a\n" });
  await runJson(ada, ["submit", "--no-wait", "--verify-cmd", check, "--verify-timeout", "100"]);
  agentCommit(ben, { fix: "x\n" });
  await runJson(ben, ["submit", "--urgent"]);
  await until("the check", async () => {
    await runJson(ada, ["wait", "0", "--wait-timeout", "2"], 3);
    return logLines(starts).length > 0;
  });
  await runJson(ada, ["wait", "1"]);

  const env = { AGENTQ_STATE: ada.state, AGENTQ_PROGRESS: "" };
  const neighbour = makeAgent(makeOrigin({ files }), { env });
  agentCommit(neighbour, { n: "x\n" });
  const waiting = start(neighbour, ["submit"]);
  await until("the job limit", () => waiting.stderr().includes("waits for a job slot"));
  writeFileSync(go, "");
  await runJson(ada, ["wait", "0"]);
  assert.deepEqual([(await waiting.done).status, logLines(starts).length], [0, 1]);
});

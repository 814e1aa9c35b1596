/** `purge` with other clients, unusual tickets and kills. */
import assert from "node:assert/strict";
import { cpSync, renameSync, rmSync } from "node:fs";
import { git } from "../../helpers/git.ts";
import { releasedBinary } from "../../helpers/released.ts";
import { sample } from "../../helpers/size.ts";
import { agentCommit, makeAgent, run, runJson, start } from "../harness/agent.ts";
import { countCalls, DURABLE_CALLS, killAtCall, makeGate, spread } from "../harness/faults.ts";
import { allRefs, installHooks } from "../harness/origin.ts";
import { scenario } from "../harness/scenario.ts";
import { overOne } from "../harness/transports.ts";
import { weaveSubmit } from "../harness/weave.ts";
import { afterLeak, LEAK } from "./leak.ts";
import { collectGarbage, follow, holds, newWorld } from "./world.ts";

const PURGE = "agentq pause && agentq purge --apply && agentq resume";

overOne("https", "the last release reads a purged queue and lands on it", async (make) => {
  const old = { binary: releasedBinary() };
  const { origin, ada, ben, owner, clean, files } = await afterLeak({ requires: "0.15" }, make);
  const dee = makeAgent(origin);
  agentCommit(dee, { withdrawn: "w\n" });
  await runJson(dee, ["submit", "--no-wait"], 0, old);
  await runJson(dee, ["cancel", "4"], 0, old);
  await runJson(owner, ["resume", "--accept-tip", clean], 0, old);
  // A queue that 0.3 has resumed has no record of removed commits, so purge must write one.
  git(origin.dir, "update-ref", "-d", "refs/weave/main/spec/removed");
  await follow(owner, PURGE);
  collectGarbage(origin.dir);
  assert.ok(!holds(origin.dir, LEAK));

  assert.equal((await runJson(dee, ["wait", "0"], 0, old)).landed, clean);
  assert.equal((await runJson(dee, ["wait", "1"], 1, old)).reason, "removed");
  assert.equal((await runJson(ben, ["wait", "3"], 0, old)).outcome, "landed");
  assert.equal((await runJson(dee, ["wait", "4"], 1, old)).reason, "cancelled");
  assert.equal((await runJson(dee, ["submit"], 0, old)).ticket, 5);
  assert.deepEqual(files(), ["first", "waits", "withdrawn"]);
  agentCommit(ada, { next: "n\n" });
  assert.equal((await runJson(ada, ["submit"], 1)).error.code, "needs-sync");
});

overOne(
  "https",
  "a ticket of weave that brings the secret again is refused and noticed",
  async (make) => {
    const { origin, ada, ben, owner, clean, files } = await afterLeak({ method: "squash" }, make);
    await follow(owner, `agentq resume --accept-tip ${clean} && ${PURGE}`);
    collectGarbage(origin.dir);
    weaveSubmit(origin, ada.dir, agentCommit(ada, { next: "n\n" }));
    assert.deepEqual((await runJson(owner, ["purge"])).blocking, [4]);
    agentCommit(ben, { later: "l\n" });
    await runJson(ben, ["submit"]);
    const { reason, report } = await runJson(owner, ["wait", "4"], 1);
    assert.equal(reason, "contains removed commits");
    assert.match(report, /agentq purge/);
    assert.deepEqual(files(), ["first", "later", "waits"]);
    await follow(owner, PURGE);
    collectGarbage(origin.dir);
    assert.ok(!holds(origin.dir, LEAK));
  },
);

scenario(
  "purge names the waiting ticket that keeps the secret, and the outbox holds one back",
  async () => {
    const { origin, ada, owner, clean } = await afterLeak();
    weaveSubmit(origin, ada.dir, agentCommit(ada, { next: "n\n" }));
    agentCommit(ada, { saved: "s\n" });
    renameSync(origin.dir, `${origin.dir}-away`);
    await run(ada, ["submit", "--offline"]);
    renameSync(`${origin.dir}-away`, origin.dir);
    await follow(owner, `agentq resume --accept-tip ${clean} && agentq pause`);
    const { blocking, command } = await runJson(owner, ["purge", "--apply"], 1);
    assert.deepEqual(blocking, [4]);
    await follow(owner, command);
    assert.equal((await run(ada, ["flush", "--json"])).json.kept[0].error.code, "needs-sync");
    collectGarbage(origin.dir);
    assert.ok(!holds(origin.dir, LEAK));
  },
);

overOne("https", "stacked, urgent and rewritten tickets land after a purge", async (make) => {
  const { origin, ada, ben, files } = newWorld({ method: "squash" }, make);
  const [cy, dee, owner] = [1, 2, 3].map(() => makeAgent(origin));
  agentCommit(ada, { list: "apple\n" });
  await runJson(ada, ["submit"]);
  for (const agent of [ben, dee]) {
    agentCommit(agent, { list: `${agent.name}\n` });
    await runJson(agent, ["submit"], 1);
    await runJson(agent, ["sync", "--abort"]);
    git(agent.dir, "checkout", "-q", "HEAD~", "--", "list");
    agentCommit(agent, { [agent === ben ? "berry" : "date"]: "x\n" });
    git(agent.dir, "reset", "-q", "--soft", "HEAD~");
    git(agent.dir, "commit", "-q", "--amend", "--no-edit");
  }
  await runJson(ben, ["submit", "--no-wait"]);
  agentCommit(ada, { list: "apple\npear\n" });
  await runJson(ada, ["submit", "--no-wait"]);
  agentCommit(cy, { urgent: "u\n" });
  const { landed } = await runJson(cy, ["submit", "--urgent"]);
  await follow(owner, PURGE);
  collectGarbage(origin.dir);
  assert.equal((await runJson(owner, ["wait", "5"])).landed, landed);
  await runJson(dee, ["submit", "--no-wait"]);
  assert.match(await follow(makeAgent(origin), "agentq land"), /gate could not compare/);
  assert.equal((await runJson(owner, ["wait", "5"])).landed, landed);
  assert.deepEqual(files(), ["berry", "date", "urgent"]);
  assert.equal(git(origin.dir, "show", "main:list"), "apple\npear");
});

overOne("https", "a ticket that is queued during a purge is kept", async (make) => {
  const { origin, ben, owner, clean, files } = await afterLeak({}, make);
  await follow(owner, `agentq resume --accept-tip ${clean} && agentq pause`);
  const gate = makeGate();
  installHooks(origin, gate.shell);
  const purge = start(owner, ["purge", "--apply"]);
  await gate.reached();
  agentCommit(ben, { later: "l\n" });
  await runJson(ben, ["submit", "--no-wait"]);
  const waiter = start(ben, ["wait", "4"]);
  gate.open();
  assert.equal((await purge.done).status, 0);
  await runJson(owner, ["resume"]);
  assert.equal((await waiter.done).status, 0);
  assert.deepEqual(files(), ["first", "later", "waits"]);
  collectGarbage(origin.dir);
  assert.ok(!holds(origin.dir, LEAK));
});

scenario("an origin on disk that denies forced updates of branches is left as it is", async () => {
  const { origin, ada } = newWorld();
  rmSync(`${origin.dir}/hooks`, { recursive: true });
  git(origin.dir, "config", "receive.denyNonFastForwards", "true");
  git(ada.dir, "config", "agentq.namespace", "refs/heads/agentq");
  agentCommit(ada, { work: "w\n" });
  await runJson(ada, ["submit", "--verify-cmd", "false"], 1);
  await runJson(ada, ["pause"]);
  const before = allRefs(origin);
  assert.equal((await runJson(ada, ["purge", "--apply"], 2)).error.code, "purge-refused");
  assert.equal(allRefs(origin), before);
});

/** Returns a paused queue on disk, and a function that returns its origin to that state. */
async function readyToPurge() {
  const world = await afterLeak({ parallel: 4 });
  const { origin, owner, clean } = world;
  // With hooks, agentq would leave the update of the refs to git.
  rmSync(`${origin.dir}/hooks`, { recursive: true });
  await follow(owner, `agentq resume --accept-tip ${clean} && agentq pause`);
  cpSync(origin.dir, `${origin.dir}-saved`, { recursive: true });
  function restore() {
    rmSync(origin.dir, { recursive: true });
    cpSync(`${origin.dir}-saved`, origin.dir, { recursive: true });
  }
  return { ...world, restore };
}

async function assertRecovers({ origin, owner, files }, where: string) {
  assert.equal((await runJson(owner, ["show", "3"])).result, null, where);
  await follow(owner, "agentq purge --apply && agentq resume");
  collectGarbage(origin.dir);
  assert.ok(!holds(origin.dir, LEAK), where);
  await runJson(makeAgent(origin), ["wait", "3"]);
  assert.deepEqual(files(), ["first", "waits"], where);
}

scenario("killing purge at any point loses no ticket", async () => {
  const world = await readyToPurge();
  const { made } = await countCalls(world.owner, ["purge", "--apply"], DURABLE_CALLS);
  const renames = made.filter(({ call }) => call.startsWith("rename"));
  assert.ok(renames.length >= 3);
  for (const at of new Set([...sample(renames, 3), ...spread(made, 3)])) {
    world.restore();
    const { status } = await killAtCall(world.owner, ["purge", "--apply"], at);
    assert.notEqual(status, 0);
    await assertRecovers(world, `${at.call} ${at.nth}`);
  }
});

scenario("an origin that crashed after some of the refs loses no ticket", async () => {
  const world = await readyToPurge();
  const { origin, owner } = world;
  const { refs } = await runJson(owner, ["purge"]);
  for (const ref of sample(refs, 2)) {
    world.restore();
    const old = git(origin.dir, "rev-parse", ref);
    await runJson(owner, ["purge", "--apply"]);
    git(origin.dir, "update-ref", ref, old);
    await assertRecovers(world, ref);
  }
});

/** Whose passes count once the origin has refused a machine's landing, in simulated time. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { AgentqError } from "../../../../src/errors.ts";
import {
  afterLanding,
  afterRefusal,
  inForce,
} from "../../../../src/landing/lander/train/restriction.ts";
import { BRANCH, createFleet } from "./fleet.ts";

const SETTINGS = { method: "squash", parallel: 8, batch: 16, excludesWeave: true };
const HOUR = 3600_000;

/** `agent` has passed ticket 0, and the origin has refused its landing. */
async function refusedOnce() {
  const fleet = createFleet(1, SETTINGS);
  const closed = new Set(["agent"]);
  fleet.fake.interference.push = (updates, who) =>
    closed.has(who) && updates.some(({ ref }) => ref === BRANCH)
      ? { refuse: "hook declined" }
      : "none";
  const agent = fleet.machine("agent");
  await fleet.run(fleet.submit("agent", "a"));
  await assert.rejects(fleet.run(fleet.wait("agent", agent, 0)), { code: "push-refused" });
  const recorded = async () => (await fleet.chain("lock")).at(-1).message.agentq.restriction;
  const wait = async (who, machine, ticket) =>
    (await fleet.run(fleet.wait(who, machine, ticket))).message;
  return { fleet, closed, agent, recorded, wait };
}

test("the lander does not take the word of a machine that may not land", async () => {
  const { fleet, wait } = await refusedOnce();
  const lander = fleet.machine("lander", { fails: (files) => files.includes("a") });
  assert.equal((await wait("lander", lander, 0)).reason, "verify command failed");
});

test("it runs the checks itself for every later ticket of that machine", async () => {
  const { fleet, agent, recorded, wait } = await refusedOnce();
  const lander = fleet.machine("lander");
  assert.equal((await wait("lander", lander, 0)).agentq.run.machine, "lander");
  await fleet.run(fleet.submit("agent", "b"));
  await assert.rejects(wait("agent", agent, 1), { code: "push-refused" });
  assert.equal((await wait("lander", lander, 1)).agentq.run.machine, "lander");
  const { refused, landers, isRepeated } = await recorded();
  assert.deepEqual([refused.map(({ site }) => site), landers], [["agent"], ["lander"]]);
  assert.equal(isRepeated, true);
});

test("a refusal that passes costs no run, and leaves no record", async () => {
  const { fleet, closed, agent, recorded, wait } = await refusedOnce();
  closed.clear();
  assert.equal((await wait("agent", agent, 0)).reason, "landed");
  assert.equal(fleet.finished.length, 1);
  assert.equal(await recorded(), undefined);
});

test("a login that fails at the landing restricts nobody, so the machine's pass counts", async () => {
  const fleet = createFleet(1, SETTINGS);
  fleet.fake.interference.push = (updates, who) => {
    if (who !== "agent" || !updates.some(({ ref }) => ref === BRANCH)) return "none";
    throw new AgentqError("auth-required", "Permission denied (publickey).");
  };
  const wait = (who) => fleet.run(fleet.wait(who, fleet.machine(who), 0));
  await fleet.run(fleet.submit("agent", "a"));
  await assert.rejects(wait("agent"), { code: "auth-required" });
  assert.equal((await fleet.chain("lock")).at(-1).message.agentq.restriction, undefined);
  const { reason, agentq } = (await wait("other")).message;
  assert.deepEqual([reason, agentq.run.machine], ["landed", "agent"]);
});

test("one ticket's refusals lapse an hour later, but not while it waits", () => {
  const once = afterRefusal(undefined, "a", { next: 3, now: 0 });
  const frozen = afterRefusal(once, "b", { next: 3, now: 0 });
  assert.ok(inForce(frozen, { next: 3, now: 1000 * HOUR }));
  assert.ok(inForce(frozen, { next: 4, now: HOUR - 1 }));
  assert.equal(inForce(frozen, { next: 4, now: HOUR }), undefined);
  const repeated = afterRefusal(once, "b", { next: 4, now: 0 });
  assert.ok(inForce(repeated, { next: 5, now: 29 * 24 * HOUR }));
  assert.equal(inForce(repeated, { next: 5, now: 30 * 24 * HOUR }), undefined);
});

test("a lander that is refused loses its standing, and the others' refusals outlast its return", () => {
  const moment = { next: 0, now: 0 };
  const landed = afterLanding(afterRefusal(undefined, "a", moment), "b", moment);
  assert.deepEqual(landed.landers, ["b"]);
  const revoked = afterRefusal(landed, "b", moment);
  assert.deepEqual(revoked.landers, []);
  assert.deepEqual(afterLanding(revoked, "b", moment).refused.map(({ site }) => site), ["a"]);
});

/** Three new machines each submit and wait twice, after `agent` has been refused and has left. */
async function crowdAfterRefusal(mayLand) {
  const { fleet, closed, wait } = await refusedOnce();
  const lander = fleet.machine("lander");
  await wait("lander", lander, 0);
  const before = fleet.started.length;
  const agents = ["x", "y", "z"].map(async (who) => {
    const machine = fleet.machine(who);
    if (!mayLand) closed.add(who);
    for (const file of [`${who}1`, `${who}2`]) {
      await fleet.wait(who, machine, await fleet.submit(who, file)).catch((error) =>
        assert.deepEqual([mayLand, error.code], [false, "push-refused"])
      );
    }
  });
  const watching = !mayLand &&
    fleet.land("lander", lander, { detached: true }, { watch: true, max: 6 });
  await fleet.run(Promise.all([...agents, watching]));
  const results = (await fleet.chain("done")).map(({ message }) => message);
  assert.deepEqual(results.map(({ reason }) => reason), Array(7).fill("landed"));
  return { results, runs: fleet.started.length - before };
}

test("a watching lander checks every ticket of a crowd that may not land", async () => {
  const { results } = await crowdAfterRefusal(false);
  assert.deepEqual(results.map(({ agentq }) => agentq.run.machine), Array(7).fill("lander"));
});

test("a crowd that may land needs one run for each ticket, although a refusal is on record", async () => {
  assert.ok((await crowdAfterRefusal(true)).runs <= 6);
});

test("land takes a machine's word only once that machine has landed", async () => {
  const fleet = createFleet(1, SETTINGS);
  const [agent, lander] = [fleet.machine("agent"), fleet.machine("lander")];
  /** The agent posts its pass, but its publications never arrive. */
  async function checkedBy(file) {
    const ticket = await fleet.run(fleet.submit("agent", file));
    fleet.fake.interference.push = (updates) =>
      updates.some(({ ref }) => ref === BRANCH) ? "lost-request" : "none";
    await assert.rejects(fleet.run(fleet.wait("agent", agent, ticket)), { code: "push-unknown" });
    fleet.fake.interference.push = () => "none";
    await fleet.run(fleet.land("lander", lander));
    return (await fleet.chain("done")).at(-1).message.agentq.run.machine;
  }
  assert.equal(await checkedBy("a"), "lander");
  await fleet.run(fleet.wait("agent", agent, await fleet.run(fleet.submit("agent", "b"))));
  assert.equal(await checkedBy("c"), "agent");
});

/** Fleets in which calls are killed, or machines differ in what they can run and sign. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { createFleet, TTL } from "./fleet.ts";
import { RUN_MS } from "./machine.ts";

const results = async (fleet) => (await fleet.chain("done")).map(({ message }) => message);
const reasons = async (fleet) => (await results(fleet)).map(({ reason }) => reason);
const pause = (fleet, ms) => fleet.run(fleet.world.clock("test").sleep(ms));
/** The machine with some parts of its workspace replaced. */
const altered = (machine, change) => ({
  ...machine,
  workspace(who, process) {
    const workspace = machine.workspace(who, process);
    return { ...workspace, ...change(workspace) };
  },
});
async function queued(settings, files) {
  const fleet = createFleet(1, settings);
  for (const [i, file] of files.entries()) await fleet.run(fleet.submit(`agent${i}`, file));
  return fleet;
}

test("killed holders do not refuse a ticket that another machine is verifying", async () => {
  const count = 6;
  const fleet = await queued({ parallel: 16 }, Array.from({ length: count }, (_, i) => `good${i}`));
  const machines = Array.from(
    { length: count },
    (_, i) => fleet.machine(`agent${i}`, { runMs: 30 * TTL }),
  );
  const clock = fleet.world.clock("test");
  // Each agent's call is killed after about two ttls, and the agent calls again at once.
  await fleet.run(Promise.all(machines.map(async (machine, i) => {
    await clock.sleep(i * 300);
    for (let call = 0, result; !result; call++) {
      const who = `agent${i}-${call}`;
      result = await Promise.race([
        fleet.wait(who, machine, i),
        clock.sleep(TTL * (1.5 + clock.random())),
      ]);
      fleet.world.kill(who);
    }
  })));
  assert.deepEqual(
    (await results(fleet)).filter(({ landed }) => !landed).map(({ report }) => report),
    [],
  );
});

test("an unfit machine does not refuse a ticket that a fit one watched a moment ago", async () => {
  const fleet = await queued({}, ["good0", "good1"]);
  const fit = fleet.machine("agent0", { runMs: 10 * TTL });
  const bare = fleet.machine("agent1", { fault: "missing", runMs: 50 });
  for (let call = 0; call < 40 && (await results(fleet)).length === 0; call++) {
    await fleet.run(fleet.wait(`a${call}`, fit, 0, { timeout: TTL / 2 }));
    await fleet.run(fleet.wait(`b${call}`, bare, 1, { timeout: TTL / 10 }));
  }
  assert.equal((await reasons(fleet))[0], "landed");
});

test("with signing, a pass on top of a refused ticket is not used on the tip", async () => {
  const fleet = await queued({ parallel: 2, sign: true, method: "squash" }, []);
  await fleet.run(fleet.submit("agent0", "ownbad-x", { verifyCmd: "x" }));
  const parent = (await fleet.chain("queue"))[0].message.candidate;
  await fleet.run(fleet.submit("agent1", "good", { parent }));
  await fleet.run(fleet.land("lander", fleet.machine("lander"), { jobs: 2 }));
  const passes = fleet.finished.filter(({ failed, subject }) => !failed && subject.last === 1);
  assert.ok(passes.some(({ base }) => base === fleet.base));
});

test("a worker helps again after one ticket made a required check exit 127", async () => {
  const runsOfHelper = async (first) => {
    const fleet = await queued({ parallel: 2 }, [first]);
    const machine = (name) =>
      altered(fleet.machine(name), ({ runner }) => ({
        runner: {
          ...runner,
          list: () =>
            runner.list().map((run) =>
              run.outcome?.failed
                ? {
                  ...run,
                  outcome: { ...run.outcome, failed: { ...run.outcome.failed, exit: 127 } },
                }
                : run
            ),
        },
      }));
    for (const name of ["w0", "w1"]) void fleet.land(name, machine(name), {}, { watch: true });
    await pause(fleet, 5 * TTL);
    assert.equal((await results(fleet)).length, 1);
    const before = fleet.started.length;
    await fleet.run(Promise.all([1, 2, 3, 4, 5, 6].map((i) => fleet.submit(`a${i}`, `good${i}`))));
    await pause(fleet, 5 * TTL);
    return new Set(fleet.started.slice(before).map(({ machine }) => machine)).size;
  };
  assert.deepEqual([await runsOfHelper("good"), await runsOfHelper("bad")], [2, 2]);
});

test("a waiter that cannot sign leaves the lock alone while its run is in progress", async () => {
  const fleet = await queued({ parallel: 2, sign: true }, ["good"]);
  const machine = altered(fleet.machine("agent0", { runMs: 12 * TTL }), () => ({
    cannotPublish: async () => "no key",
  }));
  await fleet.run(fleet.wait("agent0", machine, 0, { timeout: 10 * TTL }));
  const entries = (await fleet.chain("lock")).length;
  assert.ok(entries <= 4, `${entries} lock pushes`);
});

test("a lander that may not run a ticket still lands those ahead of it after a failed batch", async () => {
  const fleet = await queued({ parallel: 2, batch: 8 }, [
    "good0",
    "good1",
    "good2",
    "good3",
    "good4",
    "good5",
    "good6",
    "bad7",
  ]);
  await fleet.run(fleet.wait("other", fleet.machine("other"), 7, { timeout: RUN_MS / 2 }));
  const picky = altered(fleet.machine("picky"), () => ({
    admit: async ({ message }) =>
      message.ticket === 1 ? { verdict: "left", why: "own command" } : null,
  }));
  const other = fleet.machine("other2");
  await pause(fleet, 2 * TTL);
  await fleet.run(fleet.wait("other2", other, 7, { timeout: RUN_MS * 1.5 }));
  await fleet.run(fleet.wait("picky", picky, 0, { timeout: 20 * TTL }));
  const spans = fleet.started.map(({ machine, subject }) =>
    `${machine} ${subject.first}-${subject.last}`
  );
  const holders = (await fleet.chain("lock")).filter(({ message }) => message.holder === "picky");
  assert.deepEqual(await reasons(fleet), ["landed"], `${spans}; ${holders.length} renewals`);
});

test("an error that a helper met long ago does not stop it when it holds the lock", async () => {
  const fleet = await queued({ parallel: 2 }, ["good0", "good1"]);
  let starts = 0;
  const machine = altered(fleet.machine("agent1"), ({ runner }) => ({
    runner: {
      ...runner,
      async start(...args) {
        if (starts++ === 0) throw Object.assign(new Error("disk was full"), { code: "ENOSPC" });
        return await runner.start(...args);
      },
    },
  }));
  await fleet.run(Promise.all([
    fleet.wait("agent0", fleet.machine("agent0", { runMs: TTL / 2 }), 0),
    fleet.world.clock("test").sleep(500).then(() => fleet.wait("agent1", machine, 1)),
  ]));
  assert.deepEqual(await reasons(fleet), ["landed", "landed"]);
});

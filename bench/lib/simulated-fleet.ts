/**
 * Plays a workload in virtual time. The code that queues, waits and lands is agentq's own. The origin, the merges
 * and the checks are those of the protocol's tests. To save processor time, the agents share one cache of merges and
 * of the chains' entries, so they make fewer reads than real ones.
 */
import assert from "node:assert/strict";
import { readSnapshot } from "../../src/landing/chain/snapshot.ts";
import { waitForTicket } from "../../src/landing/lander/wait-for-ticket.ts";
import { createLockReservation } from "../../src/landing/lease/reservation.ts";
import { initialSettings } from "../../src/landing/setup/initial-settings.ts";
import { BRANCH, createFleet } from "../../tests/landing/train/fleet.ts";
import { type Counts, DELAYS, type Figures, type Kind, play, type Workload } from "./workload.ts";

const LEASE_TTL_MS = 120_000;

function memoize<A extends unknown[], R>(
  compute: (...args: A) => R,
  keyOf: (...args: A) => unknown = (...args) => args[0],
): (...args: A) => R {
  const known = new Map<unknown, R>();
  return (...args) => {
    const key = keyOf(...args);
    if (!known.has(key)) known.set(key, compute(...args));
    return known.get(key)!;
  };
}

/** @param settings replace those that `init` writes */
export async function simulate(workload: Workload, settings: object = {}): Promise<Figures> {
  const { requires, method, parallel, batch, retries } = initialSettings(
    { verify: [] },
    null,
    false,
  );
  const init = { requires, method, parallel, batch, retries, stopsOldLanders: true };
  const fleet = createFleet(workload.seed, { ...init, ...settings });
  const { world, fake, objects } = fleet;
  const clock = world.clock("fleet");
  const counts: Counts = { pushes: 0, runs: 0, duplicates: 0 };
  const { queue } = await fleet.run(fleet.open("fleet"));

  fake.interference = {};
  const near = { ...queue.origin };
  queue.origin.refs = (...args) => clock.sleep(DELAYS.readMs).then(() => near.refs(...args));
  queue.origin.readCommits = (...args) =>
    clock.sleep(DELAYS.readMs).then(() => near.readCommits(...args));
  queue.origin.push = (...args) => {
    counts.pushes++;
    return clock.sleep(DELAYS.readMs + DELAYS.pushMs).then(() => near.push(...args));
  };

  objects.files = memoize(objects.files);
  const plain = fleet.machine("fleet").workspace("fleet", {});
  const config = await plain.config(fleet.base);
  const shared = {
    config: async () => config,
    admit: memoize(plain.admit, ({ oid }) => oid),
    contains: memoize(plain.contains, (commit, ancestor) => commit + ancestor),
    merge: memoize(plain.merge, ({ oid }, tip) => oid + tip),
    mergedCommit: memoize(plain.mergedCommit, ({ oid }, tip) => oid + tip),
  };
  const machines = Array.from(
    { length: workload.agents },
    (_, agent) =>
      fleet.machine(`agent${agent}`, {
        runMs: workload.checkMs,
        flaky: workload.flaky,
        hasCaches: true,
        fails: (files, { alone }) => !alone && files.some((file) => file.startsWith("hidden")),
        onStart({ subject }) {
          const same = machines.flatMap(({ runs }) => runs)
            .filter((run) => run.outcome === null && run.subject.key === subject.key);
          counts.runs++;
          if (same.length > 1 && !subject.retry && !subject.control) counts.duplicates++;
        },
      }),
  );

  async function submit(agent: number, index: number, kind: Kind): Promise<boolean> {
    const machine = machines[agent];
    const workspace = { ...machine.workspace(machine.name, {}), ...shared };
    const options = {
      ...fleet.optionsOf(machine.name, machine, {}),
      ttl: LEASE_TTL_MS,
      adaptivePoll: true,
      workshop: async () => workspace,
      onProgress: undefined,
    };
    const reservation = createLockReservation(queue, options);
    const opened = { queue, snapshot: await readSnapshot(queue) };
    const ticket = await fleet.submit(machine.name, `${kind}${index}`, { reservation, opened });
    const result = await waitForTicket(queue, null, ticket, {
      ...options,
      reservation,
      timeout: 1e12,
    });
    return Boolean(result!.message.landed);
  }

  const driver = { now: clock.monotonic, sleep: clock.sleep, submit, counts: () => counts };
  const figures = await world.run(play(workload, driver), { orderly: true });
  const passes = fleet.finished.filter(({ failed, subject }) => !failed && !subject.alone);
  for (const move of fake.moves.filter(({ ref }) => ref === BRANCH)) {
    assert.ok(
      passes.some(({ subject }) => subject.commit === move.new),
      "An unchecked commit landed.",
    );
  }
  return figures;
}

/** A waiter reads the refs first and the runs afterwards. In between, a neighbour may answer a ticket and forget its run. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { waitForTicket } from "../../../../src/landing/lander/loop/wait-for-ticket.ts";
import { BRANCH, createFleet } from "./fleet.ts";
import { RUN_MS } from "./machine.ts";

const PARALLEL = { excludesWeave: true, parallel: 8, batch: 16 };

/** Returns the tickets of the runs that the late waiter starts. */
async function waitLate(file, own) {
  const fleet = createFleet(1, PARALLEL);
  const machine = fleet.machine("m");
  return await fleet.run((async () => {
    await fleet.submit("m", file);
    if (own === 1) await fleet.submit("m", "b");
    const options = { ...fleet.optionsOf("late", machine, {}), timeout: 1e12 };
    const landing = fleet.land("neighbour", machine, {});
    await options.clock.sleep(RUN_MS / 2);
    const { queue, snapshot } = await fleet.open("late");
    await landing;
    assert.deepEqual(machine.runs, []);
    const before = fleet.started.length;
    await waitForTicket(queue, snapshot, own, options);
    return fleet.started.slice(before).map(({ subject }) => subject.last);
  })());
}

for (
  const [what, file, own] of [["landed", "a", 0], ["refused", "bad", 0], [
    "landed in a batch",
    "a",
    1,
  ]]
) {
  test(`a ticket that a neighbour has just ${what} is not checked again`, async () => {
    assert.deepEqual(await waitLate(file, own), []);
  });
}

test("a ticket whose verdict was forgotten is checked again if it still waits", async () => {
  const fleet = createFleet(1, PARALLEL);
  const machine = fleet.machine("m");
  await fleet.run((async () => {
    const ticket = await fleet.submit("m", "a");
    machine.forgotten.add(ticket);
    await fleet.wait("waiter", machine, ticket);
  })());
  assert.equal(fleet.started.length, 1);
  assert.deepEqual(fleet.objects.files(fleet.fake.refs.get(BRANCH)), ["a", "base"]);
});

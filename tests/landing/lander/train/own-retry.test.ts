/** The processes of one clone count as one machine, but a ticket's own check may need its submitter's environment. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { createFleet } from "./fleet.ts";

const SETTINGS = { requires: "0.9", stopsOldLanders: true, parallel: 8, batch: 16, retries: 1 };
const NAMES = ["one", "two", "three"];

/** Each name submits a ticket, and that of `failing` fails its own check. Returns who started a retry. */
async function whoRetries({ seed, runMs, failing, waiters }) {
  const fleet = createFleet(seed, SETTINGS, ["base"], 120_000);
  const starters = [];
  const onStart = ({ subject }, who) => subject.fresh && starters.push(who);
  const machine = fleet.machine("laptop", { runMs, onStart });
  for (const name of NAMES) {
    const file = name === failing ? `ownbad-${name}` : name;
    await fleet.run(fleet.submit(name, file, { submitter: "laptop", verifyCmd: name }));
  }
  await fleet.run(
    Promise.all(
      waiters.map((who) => fleet.wait(who, machine, NAMES.indexOf(who), { adaptivePoll: true })),
    ),
  );
  return starters;
}

for (const runMs of [300, 20_000, 40_000]) {
  test(`the submitter retries its own check of ${runMs} ms`, async () => {
    for (const seed of [1, 2, 11]) {
      for (const failing of NAMES) {
        const starters = await whoRetries({ seed, runMs, failing, waiters: NAMES });
        assert.deepEqual(starters, [failing], `seed ${seed}: ${starters} retried for ${failing}`);
      }
    }
  });

  test(`another process retries a check of ${runMs} ms if its submitter has left`, async () => {
    const starters = await whoRetries({ seed: 1, runMs, failing: "one", waiters: ["three"] });
    assert.deepEqual(starters, ["three"]);
  });
}

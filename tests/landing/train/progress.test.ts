/**
 * Random fleets in which one machine has fallen sick, one has no free job slot, and some submitters do not
 * wait. A healthy machine is always there, so every ticket gets the right result, and none waits for a ttl.
 */
import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { size } from "../../helpers/size.ts";
import { createFleet } from "./fleet.ts";
import { generator } from "../world.ts";

const ttl = 600_000;

async function simulate(seed) {
  const random = generator(seed);
  const pick = (...values) => values[Math.floor(random() * values.length)];
  const settings = {
    parallel: pick(1, 2, 4),
    batch: pick(1, 3, 8),
    method: "squash",
    stopsOldLanders: true,
  };
  const fleet = createFleet(seed, settings);
  const clock = fleet.world.clock("test");
  const sick = fleet.machine("sick", { runMs: pick(50, 4000) });
  await fleet.run(fleet.submit("sick", "first").then(() => fleet.wait("sick", sick, 0)));
  sick.options.fault = pick("stray", "missing");
  const workspace = fleet.machine("busy").workspace("busy", {});
  const busy = {
    workspace: () => ({ ...workspace, runner: { ...workspace.runner, hasFreeSlot: () => false } }),
  };
  for (const [who, machine] of Object.entries({ sick, busy })) {
    void fleet.land(who, machine, {}, { watch: true, ttl });
  }

  const laptop = fleet.machine("laptop");
  const files = Array.from({ length: pick(2, 4, 6) }, (_, i) => pick("good", "good", "bad") + i);
  const waits = files.map(async (file, i) => {
    await clock.sleep(i * 700);
    const isLast = i === files.length - 1;
    const ticket = await fleet.submit(file, file, { urgent: !isLast && pick(false, false, true) });
    if (!isLast && pick(true, false)) return;
    await clock.sleep(pick(0, 5000));
    await fleet.wait(file, pick(laptop, fleet.machine(file)), ticket, { ttl, timeout: ttl / 2 });
  });
  await fleet.run(Promise.all(waits));
  assert.deepEqual(
    (await fleet.chain("done")).slice(1).map(({ message }) =>
      message.agentq.blame ?? message.reason
    ),
    files.map((file) => file.startsWith("good") ? "landed" : "ticket"),
    `fleet ${seed} ${JSON.stringify(settings)}: ${fleet.messages.slice(-8).join("\n")}`,
  );
}

test("no good ticket is refused, and nothing waits while a live machine could act", async () => {
  const first = Number(process.env.AGENTQ_TEST_SEED ?? 1);
  for (let seed = first; seed < first + size(40, 400); seed++) await simulate(seed);
});

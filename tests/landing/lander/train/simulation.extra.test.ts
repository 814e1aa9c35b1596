/** The invariants of trains hold in random schedules, and the simulation notices a broken protocol. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import process from "node:process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { size } from "../../../helpers/size.ts";
import { simulate } from "./simulation.ts";

const SCHEDULES = size(15, 5000);
const PER_TEST = Math.min(SCHEDULES, 100);
const FIRST = Number(process.env.AGENTQ_TEST_SEED ?? 1);

for (let start = 0; start < SCHEDULES; start += PER_TEST) {
  test(`the invariants hold in schedules ${start + 1} to ${start + PER_TEST}`, async () => {
    for (let i = 0; i < PER_TEST; i++) await simulate(FIRST + start + i);
  });
}

test("the invariants hold while locks are taken early, and no ticket is given up", async () => {
  let takeovers = 0;
  for (let i = 0; i < size(10, 300); i++) {
    const { messages } = await simulate(FIRST + 9000 + i, { takesEarly: true });
    takeovers += messages.filter((text) => text.includes("has not published")).length;
  }
  assert.ok(takeovers > 0);
});

test("the invariants hold while bad tickets fail quickly", async () => {
  for (let i = 0; i < size(8, 1000); i++) {
    await simulate(FIRST + 19_000 + i, { failsQuickly: true });
  }
});

test("the invariants hold while weave lands too", async () => {
  const landers = new Set();
  for (let i = 0; i < size(8, 1000); i++) {
    const { chain } = await simulate(FIRST + 29_000 + i, { hasWeave: true });
    for (const { message } of await chain("done")) if (message.landed) landers.add(message.lander);
  }
  assert.ok(landers.has("weave") && landers.size > 1);
});

test("the invariants hold while runs start beside their tickets' pushes", async () => {
  const fates = new Set();
  for (let i = 0; i < size(12, 1000); i++) {
    const { chain, started } = await simulate(FIRST + 39_000 + i, { hasHeadStarts: true });
    const queued = (await chain("queue")).map(({ oid }) => oid);
    for (const { headStart } of started.filter((run) => run.headStart)) {
      fates.add(queued.includes(headStart.ticket) ? "queued" : "lost");
    }
  }
  assert.deepEqual([...fates].sort(), ["lost", "queued"]);
});

const MUTATIONS = {
  "the lease on the lock": [
    "lease/control.ts",
    "[...more.updates ?? [], { ref: queue.names.lock, old: head, new: made.oid }]",
    "more.updates ?? [{ ref: queue.names.lock, old: head, new: made.oid }]",
  ],
  "the verdict key": [
    "train/cars.ts",
    "digest(ticket.oid, ...inputs ? [before, after] : whole,",
    "digest(ticket.oid,",
  ],
};

for (const [name, mutation] of Object.entries(MUTATIONS)) {
  test(`the simulation fails when ${name} is broken`, () => {
    const path = (file) => fileURLToPath(new URL(file, import.meta.url));
    const run = spawnSync(process.execPath, [
      "--preload",
      path("mutate.ts"),
      path("simulation.ts"),
      "1",
      "400",
    ], {
      env: { ...process.env, MUTATION: JSON.stringify(mutation) },
      encoding: "utf8",
    });
    assert.equal(run.status, 1);
    assert.match(
      run.stderr,
      /schedule \d+ .*(only the lock holder|nothing lands while paused|cancelled ticket|tree that passed|only unverified change)/,
    );
  });
}

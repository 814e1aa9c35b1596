/**
 * Counts the pushes of a burst by purpose, in simulated time, with and without a limit on pushes. The agents have a
 * machine each, arrive three seconds apart at a new queue, and have a check of one minute. Each row is a mean.
 *
 *     bun bench/pushes.ts [SEEDS]
 */
import assert from "node:assert/strict";
import process from "node:process";
import { createThrottledFleet, PURPOSES } from "../tests/landing/lander/train/throttled-fleet.ts";

const seeds = Number(process.argv[2] ?? 5);
const rows: Record<string, Record<string, number>> = {};

for (const [agents, perMinute] of [[6, Infinity], [6, 6], [6, 3], [12, 6]] as const) {
  const sums: Record<string, number> = {};
  const add = (name: string, value: number): number => sums[name] = (sums[name] ?? 0) + value;
  for (let seed = 1; seed <= seeds; seed++) {
    const { fleet, clock, limits, pushes, burst, count } = createThrottledFleet(seed);
    limits.perMinute = perMinute;
    const results = await burst(Array.from({ length: agents }, (_, i) => `agent${i}`));
    assert.ok(results.every(({ landed }) => landed));
    add("seconds", clock.monotonic() / 1000);
    add("runs", fleet.started.length);
    add("accepted", pushes.length - count("throttled"));
    for (const purpose of PURPOSES) add(purpose, count(purpose));
  }
  const limit = perMinute === Infinity ? "no limit" : `${perMinute} a minute`;
  rows[`${agents} agents, ${limit}`] = Object.fromEntries(
    Object.entries(sums).map(([name, sum]) => [name, Number((sum / seeds).toFixed(1))]),
  );
}
console.table(rows);

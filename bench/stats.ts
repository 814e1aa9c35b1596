/**
 * The processor time of `stats` on 3,000 results in an origin on disk, beside that of another binary.
 *
 *     ./compile.sh && bun bench/stats.ts BINARY
 */
import assert from "node:assert/strict";
import { join, resolve } from "node:path";
import process from "node:process";
import { ageQueue } from "./fixtures/aged-queue.ts";
import { agentq, clone, git, inTurns, openBench, take, timesOf } from "./scale/measure.ts";

const RESULTS = 3000;

const other = resolve(process.argv[2] ?? assert.fail("Name the binary to compare with."));
const bench = openBench(7);
try {
  const origin = join(bench.work, "origin.git");
  git(bench, bench.work, "init", "-q", "--bare", "-b", "main", origin);
  const dir = clone(bench, origin, "owner");
  git(bench, dir, "commit", "-q", "--allow-empty", "-m", "Start");
  git(bench, dir, "push", "-q", "origin", "HEAD:main");
  await take(bench, dir, agentq, ["init", "--verify-cmd", "true"]);
  await take(bench, dir, agentq, ["submit", "-m", "Set up"]);
  await ageQueue(origin, RESULTS, false);
  const args = ["stats", "--last", String(RESULTS)];
  const sides = [agentq, other].map((binary) => () => take(bench, dir, binary, args));
  const [ours, theirs] = await inTurns(bench.rounds, sides);
  console.log(`stats on ${RESULTS} results: ${timesOf(ours!, theirs!)}`);
} finally {
  bench.close();
}

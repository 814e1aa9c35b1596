/**
 * What a new shallow clone with an empty state directory pays on an old queue, beside an empty one. It uses the
 * settings of `init`, over HTTP on loopback. The default leaves the checkpoint as old as it gets.
 *
 *     ./compile.sh && bun bench/fresh-container.ts [--results N] [--rounds N] [--no-filters]
 *
 * Processor time is agentq's, without the server. Bytes count both directions, without cloning.
 */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { serveCounted } from "../tests/e2e/harness/counted.ts";
import type { TestOrigin } from "../tests/e2e/harness/origin.ts";
import { ageQueue } from "./fixtures/aged-queue.ts";
import { agentq, clone, git, median, mirror, openBench, ratioOf, take } from "./scale/measure.ts";

const { values } = parseArgs({
  options: {
    "results": { type: "string", default: "3007" },
    "rounds": { type: "string", default: "5" },
    "no-filters": { type: "boolean" },
  },
});
const results = Number(values.results);
const bench = openBench(Number(values.rounds));
const QUEUE = "refs/weave/main/queue";

const submit = (
  key: string,
): string[] => ["submit", "-m", key, "--key", key, "--no-wait", "--json"];
const doJob = (dir: string, key: string): void =>
  writeFileSync(join(dir, key), "done\n", { flag: "a" });

let containers = 0;

/** Runs one command in a new container, and takes its ticket out of the queue again. */
async function measure(
  origin: string,
  args: string[],
): Promise<{ cpu: number; bytes: number; isQueued: boolean }> {
  const dir = clone(bench, `file://${origin}`, `container${containers++}`, "--depth=1");
  const server = await serveCounted({ dir: origin } as TestOrigin, "http");
  git(bench, dir, "remote", "set-url", "origin", server.url);
  if (args[0] === "submit") doJob(dir, args[2]!);
  const head = (): string => git(bench, origin, "for-each-ref", "--format=%(objectname)", QUEUE);
  const before = head();
  let cpu = 0;
  const { sent, received } = await server.during(async () => {
    ({ cpu } = await take(bench, dir, agentq, [...args, "--state", `${dir}-state`]));
  }).finally(() => server.stop());
  const isQueued = head() !== before;
  git(bench, origin, "update-ref", ...before ? [QUEUE, before] : ["-d", QUEUE]);
  return { cpu, bytes: sent + received, isQueued };
}

async function setUp(): Promise<[empty: string, aged: string]> {
  const aged = join(bench.work, "origin.git");
  git(bench, bench.work, "init", "-q", "--bare", "-b", "main", aged);
  const dir = clone(bench, aged, "owner");
  await take(bench, dir, agentq, ["init", "--verify-cmd", "true"]);
  doJob(dir, "oldest");
  git(bench, dir, "add", "-A");
  git(bench, dir, "commit", "-qm", "Start");
  git(bench, dir, "push", "-q", "origin", "HEAD:main");
  const empty = mirror(bench, aged, "empty/origin.git");
  doJob(dir, "oldest");
  await take(bench, dir, agentq, ["submit", "-m", "oldest", "--key", "oldest"]);
  await ageQueue(aged, results, true);
  for (const origin of [empty, aged]) {
    git(bench, origin, "config", "uploadpack.allowFilter", String(!values["no-filters"]));
    git(bench, origin, "config", "http.receivepack", "true");
    git(bench, origin, "config", "gc.auto", "0");
  }
  return [empty, aged];
}

function printGrowth(origin: string, state: string): void {
  const perResult = (...refs: string[]): number =>
    Number(git(bench, origin, "rev-list", "--disk-usage", ...refs)) / results;
  const [rest, own] = [
    perResult(QUEUE, "refs/weave/main/done"),
    perResult("refs/weave/main/spec/checkpoint"),
  ];
  console.log(
    `commits of a result, ${state}: ${rest.toFixed(0)} bytes, and ${
      (100 * own / rest).toFixed(1)
    }% more for checkpoints`,
  );
}

try {
  const [empty, aged] = await setUp();
  printGrowth(aged, "as pushed");
  git(bench, aged, "repack", "-adq");
  printGrowth(aged, "repacked");
  for (const args of [["status", "--json"], submit("new")]) {
    const [ours, base]: [number[], number[]] = [[], []];
    let bytes = 0;
    for (let round = 0; round < bench.rounds; round++) {
      base.push((await measure(empty, args)).cpu);
      const run = await measure(aged, args);
      ours.push(run.cpu);
      bytes = run.bytes;
    }
    console.log(
      `${args.join(" ")}: ${Math.round(bytes / 1000)} kB, ${median(ours).toFixed(0)} ms of CPU, ${
        ratioOf(ours, base).toFixed(2)
      }× an empty queue's`,
    );
  }
  for (const args of [["status", "--key", "oldest"], submit("oldest")]) {
    const { bytes, isQueued } = await measure(aged, args);
    assert.ok(!isQueued);
    console.log(`${args.join(" ")}: ${Math.round(bytes / 1000)} kB, and nothing is queued`);
  }
} finally {
  bench.close();
}

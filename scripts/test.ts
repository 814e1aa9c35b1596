/**
 * The test command. It runs the static checks and the tests, and ends with `N passed, N failed`.
 *
 *   npm test                          the quick suite, which installs nothing
 *   npm test -- PATH... [-t PATTERN]  only these test files or folders, without the static checks
 *   npm test -- --disk                with scratch files on disk instead of in memory
 *   npm test -- --all-groups          a test that this machine cannot run counts as failed
 *   npm test -- --no-compile          with dist/agentq as it is
 *   npm test -- --machine 2/4         the second of four shares, which take about equally long
 *   npm test -- --ci                  the fixed set and the changed files, after installing their programs
 *   npm run test:all                  everything that `.ci/run --all` runs, after installing the programs for it
 *   npm run test:all -- --skip-quick  only what `npm test` leaves out
 *   npm run test:long                 those and test/long-only.ts, at their full size
 *
 * A skipped test counts as a failure, and a failed test is never retried. Generated cases are the
 * same in every run unless AGENTQ_TEST_SEED gives another number, or `random`.
 */
import { existsSync } from "node:fs";
import { delimiter, join, resolve } from "node:path";
import process from "node:process";
import { parseArgs } from "node:util";
import { changedFiles } from "./test/changed.ts";
import { installFromCondaForge } from "./test/conda.ts";
import { installCommand, installDebianPackages, isMissing, packagesOf } from "./test/debian.ts";
import { checkJob, type Job, type Outcome, testJob, type TestOptions } from "./test/jobs.ts";
import { idleMilliseconds, runInLanes } from "./test/lanes.ts";
import { parseMachine, shareOf } from "./test/machines.ts";
import {
  isRepeat,
  LONG_STATIC_CHECKS,
  plan,
  type PlannedTest,
  type Selection,
  STATIC_CHECKS,
} from "./test/plan.ts";
import { scratchRoot } from "./test/scratch.ts";
import { type ServerPool, serverPool } from "./test/servers.ts";
import { LEFT_OUT, suiteOf } from "./test/suites.ts";
import { readSavedTimes, readTimes, recordTime } from "./test/times.ts";

const totals = { passed: 0, failed: 0, cpuSeconds: 0 };
const idleAtStart = idleMilliseconds();
const failures: { job: Job; outcome: Outcome }[] = [];
const notRun: string[] = [];
let runsLeftOut = 0;

/** Runs a job, counts its results, and prints its progress line and any failure at once. */
async function report(job: Job, progress: () => string): Promise<boolean> {
  const began = performance.now();
  const outcome = await job.run();
  const seconds = ((performance.now() - began) / 1000).toFixed(1);
  const failed = outcome.failures.length;
  totals.passed += outcome.passed;
  totals.failed += failed;
  totals.cpuSeconds += outcome.cpuSeconds;
  notRun.push(...outcome.notRun ?? []);
  const counts = `${outcome.passed} passed${failed ? `, ${failed} failed` : ""}`;
  const times = `${seconds} s, CPU ${outcome.cpuSeconds.toFixed(1)} s`;
  console.log(`${failed ? "FAILED" : "ok    "} ${progress()}${job.name}: ${counts} (${times})`);
  if (failed) {
    failures.push({ job, outcome });
    console.log(outcome.output);
  }
  return failed === 0;
}

function prepareEnvironment(long: boolean): void {
  const { env } = process;
  if (env.AGENTQ_TEST_SEED === "random") {
    env.AGENTQ_TEST_SEED = String(Math.floor(Math.random() * 0x7fffffff));
  }
  env.AGENTQ_TEST_SEED ??= "20261130";
  env.PATH = join(process.cwd(), "node_modules", ".bin") + delimiter + env.PATH;
  env.NO_COLOR = "1";
  // The tests fill this host's CPUs, and their agents stand for several machines. So they cannot read the load.
  env.AGENTQ_TEST_PROC_STAT = "/dev/null";
  // By default, these caches are in the home directory.
  env.DENO_DIR = resolve("node_modules/.cache/deno");
  env.BUN_RUNTIME_TRANSPILER_CACHE_PATH = resolve("node_modules/.cache/bun");
  env.DENO_NO_UPDATE_CHECK = "1";
  if (long) env.AGENTQ_TEST_LONG = "1";
  // Tests assert file modes, so the mask of the calling shell must not matter.
  process.umask(0o022);
}

/** A program that cannot be installed fails only the tests that need it. */
function prepareJob(test: PlannedTest, options: TestOptions): Job {
  try {
    return testJob(test, { ...options, env: installFromCondaForge(test) });
  } catch (error) {
    const { message } = error as Error;
    const outcome = { passed: 0, failures: [message], output: message, cpuSeconds: 0 };
    return { ...testJob(test, options), run: () => Promise.resolve(outcome) };
  }
}

/** Records the file's CPU time if it passes. */
function recording(job: Job): Job {
  async function run(): Promise<Outcome> {
    const outcome = await job.run();
    if (outcome.failures.length === 0) recordTime(job.file!, outcome.cpuSeconds);
    return outcome;
  }
  return { ...job, run };
}

/** Returns the command servers, if any of the tests can use them. */
async function prepareServers(tests: readonly PlannedTest[]): Promise<ServerPool | undefined> {
  // The stand-in is a bash script, and the servers know only this checkout's source.
  const canServe = existsSync("/bin/bash") && !process.env.AGENTQ_BIN;
  if (!canServe || !tests.some(({ inProcess }) => inProcess)) return undefined;
  const bundle = resolve("node_modules/.cache/commands.cjs");
  const command = ["bun", "tests/e2e/harness/in-process/bundle.ts", bundle];
  const isBundled = await report(checkJob("bundle the commands", command), () => "");
  return isBundled ? serverPool(bundle) : undefined;
}

const mayUsePrograms = (file: string): boolean => suiteOf(file) !== "quick";

function askFor(packages: readonly string[]): void {
  if (packages.length === 0) return;
  console.log(
    `These tests use programs that are missing. On Debian, run:\n  ${installCommand(packages)}`,
  );
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      long: { type: "boolean" },
      ci: { type: "boolean" },
      all: { type: "boolean" },
      "skip-quick": { type: "boolean" },
      "all-groups": { type: "boolean" },
      "no-compile": { type: "boolean" },
      machine: { type: "string", default: "1/1" },
      disk: { type: "boolean" },
      name: { type: "string", short: "t" },
    },
  });
  const { long = false, disk = false, name, "skip-quick": skipQuick, "all-groups": allGroups } =
    values;
  process.chdir(resolve(import.meta.dirname!, ".."));
  prepareEnvironment(long);
  let scope: Selection["scope"] = long ? "long" : values.all ? "all" : values.ci ? "ci" : "quick";
  const changed = scope === "ci" ? changedFiles() : [];
  if (!changed) {
    console.log("git cannot compare this checkout with the last release, so all files run.");
    scope = "all";
  }
  const machine = parseMachine(values.machine);
  // Machines must agree on their shares, so the times that one has recorded do not count.
  const times = machine.count > 1 ? readSavedTimes() : readTimes();
  const planned = plan({ paths: positionals, scope, changed, skipQuick }, times);
  const tests = shareOf(machine, planned, times);
  if (scope !== "quick") {
    const files = planned.map(({ file }) => file).filter(mayUsePrograms);
    askFor(installDebianPackages(packagesOf(files)));
  } else if (positionals.length === 0 && !skipQuick) {
    runsLeftOut = plan({ paths: [], scope: "all", skipQuick: true }).length;
  }

  const scratch = scratchRoot(disk);
  console.log(`seed ${process.env.AGENTQ_TEST_SEED} (AGENTQ_TEST_SEED), scratch in ${scratch}`);
  const compiles = !values["no-compile"];
  if (compiles && !await report(checkJob("compile", ["sh", "compile.sh"]), () => "")) return;
  const servers = await prepareServers(tests);
  const builds = totals.passed + totals.failed;

  const checks = positionals.length > 0 || name || skipQuick || machine.number > 1
    ? []
    : Object.entries(long ? LONG_STATIC_CHECKS : STATIC_CHECKS);
  let finished = 0;
  const progress = () => `[${++finished}/${checks.length + tests.length}] `;
  const jobs = [
    ...checks.map(([title, command]) => checkJob(title, command)),
    ...tests.map((test) => {
      const scratch = scratchRoot(disk || test.disk);
      const job = prepareJob(test, { scratch, long, name, allGroups, servers });
      return long || name || isRepeat(test) ? job : recording(job);
    }),
  ];
  await runInLanes(jobs.map((job) => () => report(job, progress)));
  if (name && totals.passed + totals.failed + notRun.length === builds) {
    throw new Error(`No test has "${name}" in its name.`);
  }
}

/** Repeats the failures, because the end of a long log is the part that is kept and read. */
function printSummary(): void {
  const reasons = failures.flatMap(({ job, outcome }) =>
    outcome.failures.map((reason) => `\nFAILED in ${job.name}: ${reason}`)
  );
  for (const reason of reasons.slice(0, 20)) console.log(reason);
  if (failures.length > 0) console.log("\nFailed:");
  for (const { job } of failures) console.log(`  ${job.name}`);
  const files = failures.flatMap(({ job }) => job.file ?? []).filter(mayUsePrograms);
  askFor(packagesOf(files).filter(isMissing));
  for (const group of new Set(notRun)) {
    console.log(
      `Could not run ${notRun.filter((one) => one === group).length} of the tests: group ${group}.`,
    );
  }
  if (runsLeftOut > 0) {
    console.log(`\nLeft out ${runsLeftOut} runs of test files: ${LEFT_OUT}.`);
    console.log("To install their programs and run them too: npm run test:all");
  }
  const seconds = Math.round(performance.now() / 1000);
  const idle = Math.round((idleMilliseconds() - idleAtStart) / 1000);
  console.log(`\nTook ${seconds} s, CPU ${Math.round(totals.cpuSeconds)} s, idle cores ${idle} s.`);
  console.log(`${totals.passed} passed, ${totals.failed} failed`);
}

await main().catch((error: Error) => {
  console.error(error.message);
  totals.failed++;
});
printSummary();
process.exit(totals.failed === 0 ? 0 : 1);

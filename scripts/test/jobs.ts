/** Runs one static check or one test file in a process of its own, and counts its results. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, openSync, readFileSync } from "node:fs";
import { chmod, mkdir, mkdtemp, rm } from "node:fs/promises";
import { constants, tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { isQuick, type PlannedTest } from "./plan.ts";
import { runtimeOptions } from "./runtime-options.ts";
import type { Execution, ServerPool } from "./servers.ts";

export interface Outcome {
  readonly passed: number;
  /** One entry for each failure: what failed, and the start of its error. */
  readonly failures: readonly string[];
  /** For each test that this machine cannot run, its group and the reason. */
  readonly notRun?: readonly string[];
  readonly output: string;
  /** User and system time, with that of every descendant, detached or not. */
  readonly cpuSeconds: number;
}

export interface Job {
  readonly name: string;
  /** The test file, if it runs one. */
  readonly file?: string;
  run(): Promise<Outcome>;
}

/** Minutes after which a process is taken to hang. */
const LIMIT_MINUTES = { quick: 15, long: 120 };
const OUTPUT_LIMIT = 30_000;

/** The process groups that are running. They do not receive the terminal's Ctrl-C. */
const groups = new Set<number>();

function killGroup(pid: number): void {
  groups.delete(pid);
  try {
    process.kill(-pid, "SIGKILL");
  } catch {
    // Every process of the group has ended already.
  }
}

let interruptedBy: "SIGINT" | "SIGTERM" | "SIGHUP" | undefined;
let scratchInUse = 0;
const exitIfInterrupted = () =>
  interruptedBy && scratchInUse === 0 && process.exit(128 + constants.signals[interruptedBy]);
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.on(signal, () => {
    interruptedBy = signal;
    groups.forEach(killGroup);
    exitIfInterrupted();
  });
}

/** Gives `work` a fresh directory and removes it afterwards, even when the run is interrupted. */
async function withScratch<T>(root: string, work: (directory: string) => Promise<T>): Promise<T> {
  scratchInUse++;
  // The name is short because tests bind Unix sockets below it. Some tests act as other users.
  const directory = await mkdtemp(join(root, "aq"));
  await chmod(directory, 0o1777);
  try {
    return await work(directory);
  } finally {
    await rm(directory, { recursive: true, force: true, maxRetries: 3 })
      .catch((error) => console.log(`Could not remove ${directory}: ${error}`));
    scratchInUse--;
    exitIfInterrupted();
    // Another job is still cleaning up and will end the process. Start nothing new meanwhile.
    if (interruptedBy) await new Promise(() => {});
  }
}

const MEASURE = join(import.meta.dirname!, "measure.ts");

/** A command that timed out has left no time. */
const readCpuSeconds = (path: string): number =>
  existsSync(path) ? Number(readFileSync(path, "utf8")) : 0;

/** Runs a command, then kills what it left running. */
async function execute(
  [program, ...args]: readonly string[],
  scratch: string,
  minutes: number,
  env: Record<string, string | undefined> = {},
): Promise<Execution> {
  // The output goes to a file, because an orphan would keep a pipe open.
  const log = join(scratch, "output.log");
  const fd = openSync(log, "a");
  const times = join(scratch, "times.log");
  const child = spawn(process.execPath, [MEASURE, times, program!, ...args], {
    env: { ...process.env, ...env, TMPDIR: scratch },
    stdio: ["ignore", fd, fd],
    detached: true,
  });
  closeSync(fd);
  if (child.pid) groups.add(child.pid);
  const problem = await once(child, "exit", { signal: AbortSignal.timeout(minutes * 60_000) }).then(
    ([code, signal]) => code === 0 ? null : `${program} ended with ${signal ?? `exit ${code}`}`,
    (error: Error) => error.name === "AbortError" ? `timed out after ${minutes} min` : `${error}`,
  );
  if (child.pid) killGroup(child.pid);
  const lines = readFileSync(log, "utf8").split("\n");
  const output = lines.filter((line) => !/^\(pass\)| \.\.\. ok \(/.test(line)).join("\n");
  return { problem, output: output.slice(-OUTPUT_LIMIT), cpuSeconds: readCpuSeconds(times) };
}

/** A command that counts as one test, and passes if it exits with 0. */
export function checkJob(name: string, command: readonly string[]): Job {
  return {
    name,
    run: () =>
      withScratch(tmpdir(), async (scratch) => {
        const { problem, output, cpuSeconds } = await execute(
          command,
          scratch,
          LIMIT_MINUTES.quick,
        );
        const failures = problem ? [`${problem}\n${output.slice(0, 1500)}`] : [];
        return { passed: 1 - failures.length, failures, output, cpuSeconds };
      }),
  };
}

const ENTITIES = { lt: "<", gt: ">", amp: "&", quot: '"', apos: "'", "#10": "\n" };

const decode = (text: string): string =>
  text.replace(
    /&(lt|gt|amp|quot|apos|#10);/g,
    (_, entity: keyof typeof ENTITIES) => ENTITIES[entity],
  );
const nameOf = (testCase: string): string => decode(/\bname="([^"]*)"/.exec(testCase)?.[1] ?? "");

/** Counts a JUnit report. A skipped test fails, unless `filtered` matches its name. */
export function countReport(xml: string, filtered?: RegExp): Pick<Outcome, "passed" | "failures"> {
  const cases = xml.split("<testcase").slice(1)
    // Deno reports a failed test a second time, as a failure of the suite around it.
    .filter((one) => !/>\d+ test steps? failed\.\s*</.test(one))
    .filter((one) => !(one.includes("<skipped") && filtered?.test(nameOf(one))));
  const failures = cases.filter((one) => /<(failure|error|skipped)/.test(one)).map((one) => {
    const error = /<(?:failure|error)[^>]*>([^<]*)/.exec(one)?.[1] ?? "The test was skipped.";
    return `${nameOf(one)}\n${decode(error.slice(0, 1500))}`;
  });
  return { passed: cases.length - failures.length, failures };
}

export interface TestOptions {
  /** The directory in which the file gets its TMPDIR. */
  readonly scratch: string;
  readonly env?: Record<string, string>;
  readonly long: boolean;
  /** Runs only the tests that have this text in their name, including those of long-only.ts. */
  readonly name?: string;
  /** A test that this machine cannot run counts as failed. */
  readonly allGroups?: boolean;
  /** Without these, every command runs in the binary. */
  readonly servers?: ServerPool;
}

function testCommand(test: PlannedTest, report: string, options: TestOptions) {
  const { file, runtime, leftOut } = test;
  const { name, long } = options;
  const flags = runtime === "deno"
    ? ["-A", "--no-check", "--quiet", `--junit-path=${report}`, ...name ? ["--filter", name] : []]
    : [
      `--timeout=${long ? 3_600_000 : 600_000}`,
      "--reporter=junit",
      `--reporter-outfile=${report}`,
      ...name ? ["--pass-with-no-tests", "-t", name.replace(/[^\w\s]/g, "\\$&")] : [],
      ...leftOut && !name ? ["-t", `^(?![^]*(?:${leftOut.source}))`] : [],
    ];
  return [runtime, "test", "--preload=./tests/helpers/seed.ts", ...flags, `./${file}`];
}

/** Like `execute`, with a command server that is this command's alone until it ends. */
async function executeWithServer(
  servers: ServerPool,
  ...[command, scratch, minutes, env]: Parameters<typeof execute>
): Promise<Execution> {
  const standIn = join(await mkdtemp(join(scratch, "stand-in-")), "agentq");
  const release = await servers.acquire(standIn, { ...process.env, ...env, TMPDIR: scratch });
  const run = await execute(command, scratch, minutes, { ...env, AGENTQ_TEST_STAND_IN: standIn });
  const served = await release({ hasPassed: run.problem === null });
  return {
    problem: run.problem ?? served.problem,
    output: run.output + served.output.slice(-OUTPUT_LIMIT),
    cpuSeconds: run.cpuSeconds + served.cpuSeconds,
  };
}

/** Recognizes the error of `needs` in tests/helpers/groups.ts. */
const missingGroup = (failure: string): string | undefined =>
  /^.*\n.*Cannot run the group (\w+ \(.*?\))/.exec(failure)?.[1];

/** A test file under one runtime. A crash, or a file without tests, counts as one failure. */
export function testJob(test: PlannedTest, options: TestOptions): Job {
  const { file, runtime, shard, redis, newestGit, settings } = test;
  const env: Record<string, string | undefined> = {
    ...runtimeOptions(options.long),
    ...options.env,
    AGENTQ_TEST_SHARD: shard,
    AGENTQ_TEST_SETTINGS: settings,
  };
  return {
    file,
    name: file + (runtime === "deno" ? " under Deno" : "") +
      (newestGit ? " with the newest git" : "") + (settings ? " with init's settings" : "") +
      (redis ? ` on the newest ${redis}` : "") + (shard ? `, shard ${shard}` : ""),
    run: () =>
      withScratch(options.scratch, async (scratch) => {
        // Other tests install packages, for which they need the user's settings.
        if (isQuick(test)) {
          env.HOME = join(scratch, "home");
          await mkdir(env.HOME);
          for (const kind of ["CACHE", "CONFIG", "DATA", "STATE"]) {
            env[`XDG_${kind}_HOME`] = undefined;
          }
        }
        const report = join(scratch, "junit.xml");
        const minutes = LIMIT_MINUTES[options.long ? "long" : "quick"];
        const command = testCommand(test, report, options);
        const run = test.inProcess && options.servers
          ? await executeWithServer(options.servers, command, scratch, minutes, env)
          : await execute(command, scratch, minutes, env);
        const xml = existsSync(report) ? readFileSync(report, "utf8") : "";
        const { passed, failures } = countReport(xml, options.name ? /^/ : test.leftOut);
        const problem = run.problem ?? (passed === 0 && !options.name ? "no test ran" : null);
        if (problem !== null && failures.length === 0) {
          return { passed, failures: [problem], output: run.output, cpuSeconds: run.cpuSeconds };
        }
        return {
          passed,
          failures: failures.filter((failure) => options.allGroups || !missingGroup(failure)),
          notRun: failures.flatMap((failure) => missingGroup(failure) ?? []),
          output: run.output,
          cpuSeconds: run.cpuSeconds,
        };
      }),
  };
}

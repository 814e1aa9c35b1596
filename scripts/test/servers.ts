/**
 * Lends warm command servers to test files, each to one file at a time. See tests/e2e/harness/command-server.ts.
 *
 *   this process ──▶ measure.ts, which adopts orphans ──▶ the server ──▶ checks, hooks and waiters
 *
 * A server is lent again only if its file passed, everything that it started is dead, and it finds itself unchanged.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import {
  closeSync,
  existsSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  truncateSync,
} from "node:fs";
import { createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import {
  descendantsOf,
  killDescendants,
  statFields,
} from "../../src/platform/process/process-table.ts";
import { quietly } from "../../src/platform/quietly.ts";
import { runtimeOptions } from "./runtime-options.ts";

export interface Execution {
  /** Null if all went well. */
  readonly problem: string | null;
  readonly output: string;
  readonly cpuSeconds: number;
}

type Environment = Record<string, string | undefined>;

export interface ServerPool {
  /** Has a server write its stand-in for agentq to a path. Call the result when the file has ended. */
  acquire(
    standIn: string,
    env: Environment,
  ): Promise<(file: { hasPassed: boolean }) => Promise<Execution>>;
}

const MEASURE = join(import.meta.dirname!, "measure.ts");
const SERVER = join(import.meta.dirname!, "../../tests/e2e/harness/command-server.ts");
/** This bounds a server's memory and its spare descriptors. */
const MOST_FILES = 25;
const PATIENCE_MS = 60_000;
const TICKS_PER_SECOND = 100;

/** Adds up `utime`, `stime`, `cutime` and `cstime`. See proc_pid_stat(5). */
const cpuSecondsOf = (pid: number): number =>
  statFields(`/proc/${pid}/stat`).slice(11, 15).reduce((sum, ticks) => sum + Number(ticks), 0) /
  TICKS_PER_SECOND;

const removers = new Set<() => void>();
process.on("exit", () => removers.forEach((remove) => remove()));

function startServer(bundle: string) {
  const directory = mkdtempSync(join(tmpdir(), "aq"));
  const [address, log, times] = ["socket", "output.log", "times.log"]
    .map((name) => join(directory, name)) as [string, string, string];
  const listener = createServer().listen(address).unref();
  const connected = once(listener, "connection")
    .then(([socket]) => (socket as Socket).on("error", () => {}).unref());
  const fd = openSync(log, "a");
  const command = [MEASURE, times, process.execPath, SERVER, bundle, address];
  const parent = spawn(process.execPath, command, {
    env: { ...process.env, ...runtimeOptions(false), HOME: directory, TMPDIR: directory },
    stdio: ["ignore", fd, fd],
    detached: true,
  });
  closeSync(fd);
  parent.unref();
  const refusal = once(parent, "exit").then(() => false);
  const isRunning = (): boolean => parent.exitCode === null && parent.signalCode === null;
  let pid: number | undefined;
  let files = 0;
  let countedSeconds = 0;

  /** Whether the server did it. It answers with its process id. */
  async function ask(request: object): Promise<boolean> {
    const answered = connected.then(async (socket) => {
      socket.write(`${JSON.stringify(request)}\n`);
      pid = Number(await once(socket, "data"));
      return true;
    }).catch(() => refusal);
    const timer = new AbortController();
    const late = sleep(PATIENCE_MS, false, { signal: timer.signal });
    return await Promise.race([answered, refusal, late]).finally(() => timer.abort());
  }

  /** Whether the server is now the only process below its parent. */
  async function killLeftovers(): Promise<boolean> {
    const deadline = performance.now() + PATIENCE_MS;
    while (isRunning() && performance.now() < deadline) {
      const leftovers = descendantsOf(parent.pid!).filter((one) => one !== pid);
      if (leftovers.length === 0) return true;
      for (const one of leftovers) quietly(() => process.kill(one, "SIGKILL"));
      await sleep(10);
    }
    return false;
  }

  /** The output and the CPU time since the last call. */
  function takeUsage(): Omit<Execution, "problem"> {
    const output = readFileSync(log, "utf8");
    truncateSync(log);
    const before = countedSeconds;
    if (existsSync(times)) countedSeconds = Number(readFileSync(times, "utf8"));
    else countedSeconds = cpuSecondsOf(parent.pid!) + cpuSecondsOf(pid!);
    return { output, cpuSeconds: Math.max(0, countedSeconds - before) };
  }

  function remove(): void {
    removers.delete(remove);
    if (isRunning()) {
      killDescendants(parent.pid!);
      parent.kill("SIGKILL");
    }
    listener.close();
    rmSync(directory, { recursive: true, force: true });
  }
  removers.add(remove);

  return {
    begin: (standIn: string, env: Environment) => ask({ is: "begin", standIn, env }),
    /** Ends the file. The server is removed unless it `isReusable`. */
    async end(hasPassed: boolean): Promise<Execution & { isReusable: boolean }> {
      const isClean = hasPassed && await ask({ is: "end" }) && await killLeftovers() &&
        await ask({ is: "check" });
      const hasCrashed = !isRunning() && parent.exitCode !== 0;
      const usage = takeUsage();
      const isReusable = isClean && ++files < MOST_FILES;
      if (!isReusable) remove();
      return { ...usage, problem: hasCrashed ? "the command server crashed" : null, isReusable };
    },
  };
}

/** @param bundle the output of tests/e2e/harness/in-process/bundle.ts */
export function serverPool(bundle: string): ServerPool {
  const idle: ReturnType<typeof startServer>[] = [];

  const acquire: ServerPool["acquire"] = async (standIn, env) => {
    const warm = idle.pop();
    const server = warm ?? startServer(bundle);
    if (!await server.begin(standIn, env)) {
      const failed = await server.end(false);
      if (warm) return await acquire(standIn, env);
      return () => Promise.resolve({ ...failed, problem: "the command server did not start" });
    }
    return async ({ hasPassed }) => {
      const { isReusable, ...execution } = await server.end(hasPassed);
      if (isReusable) idle.push(server);
      return execution;
    };
  };
  return { acquire };
}

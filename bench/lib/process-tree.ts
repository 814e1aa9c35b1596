/**
 * Runs a shell command, and prints what it and all its descendants cost, including detached ones. It needs Linux.
 *
 *     bun bench/lib/process-tree.ts COMMAND
 */
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { libcFunction } from "../../src/platform/libc.ts";

const PR_SET_CHILD_SUBREAPER = 36;
const WNOHANG = 1;
const SAMPLE_MS = 25;

/** A process may end at any moment, and its files in /proc go with it. */
function whileAlive<T>(read: () => T[]): T[] {
  try {
    return read();
  } catch {
    return [];
  }
}

const childrenOf = (pid: number): number[] =>
  whileAlive(() => readdirSync(`/proc/${pid}/task`)).flatMap((task) =>
    whileAlive(() => readFileSync(`/proc/${pid}/task/${task}/children`, "utf8").split(" "))
  ).filter(Boolean).map(Number);

/** The anonymous memory of a process and its descendants, in bytes. */
function memoryOf(pid: number, ofParent = 0): number {
  const [, kibibytes = "0"] = whileAlive(() =>
    /RssAnon:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8")) ?? []
  );
  const own = Number(kibibytes) * 1024;
  // Between vfork and exec, a child reports its parent's memory.
  return (own === ofParent ? 0 : own) + memoryBelow(pid, own);
}

const memoryBelow = (pid: number, own?: number): number =>
  childrenOf(pid).reduce((sum, child) => sum + memoryOf(child, own), 0);

/** The user and system time of the children that have ended. */
function childTicks(): number {
  const fields = readFileSync("/proc/self/stat", "utf8").split(") ").at(-1)!.split(" ");
  return Number(fields[13]) + Number(fields[14]);
}

assert.equal(libcFunction("prctl", 2)?.(PR_SET_CHILD_SUBREAPER, 1), 0);
const waitpid = libcFunction("waitpid", 3)!;
const ticksPerSecond = Number(execFileSync("getconf", ["CLK_TCK"]));
const before = childTicks();
const shell = spawn("sh", ["-ec", process.argv[2]!], { stdio: ["ignore", 2, 2] });
const exited = new Promise<number | null>((resolve) => shell.on("exit", resolve));
let memory = 0;
for (let left; (left = childrenOf(process.pid)).length > 0; await sleep(SAMPLE_MS)) {
  memory = Math.max(memory, memoryBelow(process.pid));
  for (const pid of left) if (pid !== shell.pid) waitpid(pid, 0, WNOHANG);
}
process.exitCode = await exited ?? 1;
console.log(JSON.stringify({ cpu: (childTicks() - before) / ticksPerSecond, memory }));

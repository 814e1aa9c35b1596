/**
 * Reads how busy the CPUs of a host are. Containers share their host's kernel, so all of them see the same figures.
 *
 * The idle time in /proc/stat is current. The load average lags by a minute, and /proc/pressure/cpu stays low while
 * one program fills the CPUs exactly.
 */
import { readdirSync, readFileSync } from "node:fs";
import { hash } from "../hash.ts";
import { hostProbe } from "./host.ts";
import { descendantsOf } from "./process-table.ts";

/** The time that all CPUs have spent since the boot, in clock ticks. */
export interface CpuTimes {
  readonly idle: number;
  readonly total: number;
  readonly cpus: number;
}

/** A host has room if this share of its CPUs is idle, or this many of them. */
const ROOM = { share: 1 / 4, cpus: 2 };

/** Tests and benchmarks that imitate several hosts name another file. Each path stands for one kernel. */
const statPath = (): string => process.env.AGENTQ_TEST_PROC_STAT ?? "/proc/stat";

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, "latin1");
  } catch {
    return "";
  }
}

/** Null on macOS, Windows and Android, and in sandboxes that show only zeros. */
export function readCpuTimes(): CpuTimes | null {
  const text = readOrEmpty(statPath());
  // The fields after the eighth repeat time that the first two include.
  const ticks = /^cpu +(.*)/.exec(text)?.[1]?.split(" ", 8).map(Number) ?? [];
  const [, , , idle = 0, waitingForDisk = 0] = ticks;
  const total = ticks.reduce((sum, one) => sum + one, 0);
  const cpus = text.match(/^cpu\d/gm)?.length ?? 1;
  return total > 0 ? { idle: idle + waitingForDisk, total, cpus } : null;
}

/** Counters that stand still show nothing, so they do not count as full. */
export function wereCpusFull(before: CpuTimes, after: CpuTimes): boolean {
  if (after.total <= before.total) return false;
  const idleShare = (after.idle - before.idle) / (after.total - before.total);
  return idleShare < ROOM.share && idleShare * after.cpus < ROOM.cpus;
}

/** The same for all containers of one host, until it boots again. Undefined if its load cannot be read. */
export function kernelId(): string | undefined {
  const bootId = readCpuTimes() && hostProbe().bootId();
  return bootId ? hash("sha256", bootId + statPath()).slice(0, 16) : undefined;
}

/** The fields of a process's or a thread's `stat` file from the third on, which is its state. */
function statFields(path: string): string[] {
  const stat = readOrEmpty(path);
  return stat.slice(stat.lastIndexOf(")") + 2).split(" ");
}

/** The CPU time of this process's descendants that have exited, in clock ticks. */
export function ticksOfExitedChildren(): number {
  const [user = 0, system = 0] = statFields("/proc/self/stat").slice(13, 15).map(Number);
  return user + system;
}

/** Whether a thread of a descendant is on a CPU, or is queued for one. Unlike CPU time, that does not fall under load. */
export function hasRunnableDescendant(): boolean {
  return descendantsOf(process.pid).some((pid) => {
    try {
      return readdirSync(`/proc/${pid}/task`)
        .some((thread) => statFields(`/proc/${pid}/task/${thread}/stat`)[0] === "R");
    } catch {
      // The process has exited.
      return false;
    }
  });
}

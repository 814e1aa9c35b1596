/**
 * Reads how busy the CPUs of a host are. Containers share their host's kernel, so all of them see the same figures.
 * Only the CPUs that the process may use count.
 *
 * The idle time in /proc/stat is current. The load average lags by a minute, and /proc/pressure/cpu stays low while
 * one program fills the CPUs exactly.
 */
import { readdirSync } from "node:fs";
import { readSystemFile } from "../fs/system-file.ts";
import { hash } from "../hash.ts";
import { hostProbe } from "./host.ts";
import { descendantsOf, statFields } from "./process-table.ts";

/** The time that this process's CPUs have spent since the boot, in clock ticks. */
export interface CpuTimes {
  readonly idle: number;
  readonly total: number;
  readonly cpus: number;
}

/** A host has room if this share of its CPUs is idle, or this many of them. */
const ROOM = { share: 1 / 4, cpus: 2 };

/** Tests and benchmarks that imitate several hosts name another file. Each path stands for one kernel. */
const statPath = (): string => process.env.AGENTQ_TEST_PROC_STAT ?? "/proc/stat";

/** The counters in one row of /proc/stat. The fields after the eighth repeat time that the first two include. */
const ticksOf = (stat: string, row: string): number[] =>
  new RegExp(`^${row} +(.*)`, "m").exec(stat)?.[1]?.split(" ", 8).map(Number) ?? [];

/**
 * The rows of the CPUs that the process may use, or else the host's total. lxcfs shows a container only its own CPUs,
 * but numbers them from 0, so a list that is no longer than the process's own is taken whole.
 * @param status the process's `status` file
 */
function rowsOfOwnCpus(stat: string, status: string): { rows: number[][]; cpus: number } {
  const mask = /^Cpus_allowed:\s*([\da-f,]+)/m.exec(status)?.[1]?.replaceAll(",", "") ?? "0";
  const bits = [...BigInt(`0x0${mask}`).toString(2)].reverse();
  const listed = [...stat.matchAll(/^cpu(\d+) /gm)].map(([, number]) => Number(number));
  const own = listed.filter((cpu) => bits[cpu] === "1");
  const isWhole = own.length === 0 || bits.filter((bit) => bit === "1").length >= listed.length;
  return isWhole
    ? { rows: [ticksOf(stat, "cpu")], cpus: listed.length || 1 }
    : { rows: own.map((cpu) => ticksOf(stat, `cpu${cpu}`)), cpus: own.length };
}

/** Takes the texts of /proc/stat and /proc/self/status. */
export function parseCpuTimes(stat: string, status: string): CpuTimes | null {
  const { rows, cpus } = rowsOfOwnCpus(stat, status);
  const sum = (ticks: readonly number[]): number => ticks.reduce((all, one) => all + one, 0);
  // The fourth field is the idle time, and the fifth the wait for a disk.
  const [idle, total] = [sum(rows.flatMap((row) => row.slice(3, 5))), sum(rows.flat())];
  return total > 0 ? { idle, total, cpus } : null;
}

/** Null on macOS, Windows and Android, and in sandboxes that show only zeros. */
export const readCpuTimes = (): CpuTimes | null =>
  parseCpuTimes(readSystemFile(statPath()), readSystemFile("/proc/self/status"));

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

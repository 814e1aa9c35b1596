/**
 * The clock that leases are measured with.
 *
 * Wall clocks can jump, so leases use the time since boot. All processes on a machine share that monotonic clock, once
 * any time namespace offset is removed. The wall-clock time is also recorded, for a reader that runs after a reboot or
 * on another machine.
 */
import { Buffer } from "node:buffer";
import { openSync, readSync } from "node:fs";
import { uptime } from "node:os";
import { readSystemFile } from "../platform/fs/system-file.ts";
import { processIdentity } from "../platform/process/host.ts";

export interface LeaseTime {
  /** Milliseconds since boot. */
  readonly boot: number;
  /** Identifies the boot. If it is null, `boot` cannot be compared with other readings. */
  readonly bootId: string | null;
  /** Unix milliseconds. */
  readonly wall: number;
}

export type LeaseClock = () => LeaseTime;

/** The clocks that {@link bootClock} reads, in milliseconds. */
export interface ClockSource {
  /** The time since boot, including suspend. Reading it costs as much as an SQLite statement. */
  uptime(): number;
  /** This process's monotonic clock. Its origin is arbitrary, and it stops while the machine sleeps. */
  own(): number;
}

const READING_MS = 1000;
const DISAGREEMENT_MS = 10;

/**
 * Returns a monotonic clock of whole milliseconds since boot. It reads the uptime once a second and extrapolates with
 * the process's clock in between. It also rereads the uptime when the process's clock and the wall clock disagree,
 * which means that the machine slept or its clock was set.
 */
export function bootClock(source: ClockSource): (wall: number) => number {
  let read: { uptime: number; own: number; wall: number } | undefined;
  let latest = 0;
  return (wall) => {
    const own = source.own();
    const passed = read === undefined ? READING_MS : own - read.own;
    if (passed >= READING_MS || Math.abs(wall - read!.wall - passed) >= DISAGREEMENT_MS) {
      read = { uptime: source.uptime(), own, wall };
    }
    // The uptime has a resolution of 10 ms, so it may be behind the extrapolated value.
    return latest = Math.max(latest, Math.round(read!.uptime + own - read!.own));
  };
}

const sinceBoot = bootClock({ uptime: readUptime, own: () => performance.now() });

/** Reads the clocks of this machine. */
export const systemClock: LeaseClock = () => {
  const wall = Date.now();
  return { boot: sinceBoot(wall), bootId: processIdentity().bootId, wall };
};

/** Whether less than `ms` have passed by both clocks. After a machine was paused, only its wall clock may show that. */
export function isWithin(ms: number, since: LeaseTime): boolean {
  const { boot, wall } = systemClock();
  return Math.max(boot - since.boot, wall - since.wall) < ms;
}

/** The open descriptor of /proc/uptime, or null if the file is unavailable. */
let uptimeFile: number | null | undefined;
const uptimeText = Buffer.alloc(64);
/** The time namespace's offset to the uptime. It cannot change, so it is read only once. */
let shiftedMs = 0;

/** Parses /proc/self/timens_offsets. Returns how many milliseconds the uptime here is ahead of the machine's. */
export function bootShift(offsets: string): number {
  const shift = /^boottime\s+(-?\d+)\s+(\d+)$/m.exec(offsets);
  return shift === null ? 0 : Number(shift[1]) * 1000 + Number(shift[2]) / 1e6;
}

/** Reads /proc/uptime, which includes suspend and has 10 ms resolution. The fallback may have only whole seconds. */
function readUptime(): number {
  try {
    if (uptimeFile === undefined) {
      uptimeFile = openSync("/proc/uptime", "r");
      shiftedMs = bootShift(readSystemFile("/proc/self/timens_offsets"));
    }
    if (uptimeFile !== null) {
      const length = readSync(uptimeFile, uptimeText, 0, uptimeText.length, 0);
      const seconds = parseFloat(uptimeText.toString("latin1", 0, length));
      if (seconds >= 0) return Math.round(seconds * 1000 - shiftedMs);
    }
  } catch {
    // This is not Linux, or the file is not readable.
  }
  uptimeFile = null;
  return Math.round(uptime() * 1000);
}

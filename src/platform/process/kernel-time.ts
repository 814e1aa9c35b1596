/**
 * The time since the kernel booted. It is monotonic and the same for all processes on that kernel, so they
 * can compare readings. The runtimes' own monotonic clocks restart with each process.
 */
import { readFileSync, readlinkSync, statfsSync } from "node:fs";
import { hostname } from "node:os";
import { IS_MACOS, lazyLibcFunction } from "../libc.ts";
import { hostProbe } from "./host.ts";
import { bootOfLock } from "./proof.ts";

export interface KernelTime {
  /**
   * Identifies the boot and the time namespace. Readings are comparable only if this is equal. Where the boot id may be
   * hidden, the host's name stands in. The difference of two readings across a reboot is then too small, never too large.
   */
  readonly kernel: string;
  /** Milliseconds, including time spent suspended, with a resolution of 10. */
  readonly ms: number;
}

/** The statfs type of the real procfs. Tools such as lxcfs replace /proc/uptime with their own. */
const PROC = 0x9fa0;

/** Returns null on Windows, and under Node where there is no /proc/uptime. */
export function kernelTime(): KernelTime | null {
  const ms = fromProc() ?? fromLibc();
  if (ms === null) return null;
  return { kernel: `${bootOfLock(hostProbe().bootId()) || hostname()} ${timeNamespace()}`, ms };
}

function fromProc(): number | null {
  try {
    if (statfsSync("/proc/uptime").type !== PROC) return null;
    const ms = Math.round(Number(readFileSync("/proc/uptime", "utf8").split(" ")[0]) * 1000);
    return Number.isSafeInteger(ms) ? ms : null;
  } catch {
    // macOS has no such file, and Android denies it to apps.
    return null;
  }
}

const clockGettime = lazyLibcFunction("clock_gettime", ["int", "buffer"]);
const LINUX_CLOCK_BOOTTIME = 7;
const MACOS_CLOCK_MONOTONIC_RAW = 4;

function fromLibc(): number | null {
  const timespec = new BigInt64Array(2);
  const clock = IS_MACOS ? MACOS_CLOCK_MONOTONIC_RAW : LINUX_CLOCK_BOOTTIME;
  if (clockGettime(clock, timespec) !== 0) return null;
  return Number(timespec[0]! * 1000n + timespec[1]! / 1_000_000n);
}

function timeNamespace(): string {
  try {
    return readlinkSync("/proc/self/ns/time");
  } catch {
    // This kernel has no time namespaces.
    return "";
  }
}

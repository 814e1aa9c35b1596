/**
 * Identifies a process so that another process can later check whether it is still running.
 *
 * A pid is not enough, because pids are reused and each container and machine has its own. An identity
 * is a pid, its pid namespace, the kernel's boot id, and the process's start time in kernel ticks (the
 * wall clock can jump). `isProcessAlive` answers `gone` only with proof, and otherwise `unknown`.
 *
 *   same boot? ──no──▶ unknown        pid exists? ──no──▶ gone
 *      │yes                              │yes
 *   same pid namespace? ──no──▶ unknown  start time: equal ▶ alive · differs ▶ gone (pid reused)
 *                                                  · unreadable ▶ unknown
 */
import { readdirSync, readlinkSync } from "node:fs";
import { hostname } from "node:os";
import { nodeChildProcess } from "../builtins.ts";
import { readSystemFile } from "../fs/system-file.ts";
import { statFields } from "./process-table.ts";

/** One process, identified well enough to be proven gone. Plain JSON. */
export interface ProcessIdentity {
  readonly pid: number;
  /** The kernel's own start time of the process (Linux: clock ticks since boot); null: not known. */
  readonly startTime: string | null;
  /** The pid namespace that `pid` belongs to; null: not known. */
  readonly pidNamespace: string | null;
  /** A value that changes with every boot of the kernel; null: not known. */
  readonly bootId: string | null;
  /** The host name, for display only. */
  readonly host: string;
}

/** The state of another process. Only `gone` proves that it has exited. */
export type Liveness = "alive" | "gone" | "unknown";

/** The kernel queries behind identities. Tests substitute their own. */
export interface HostProbe {
  bootId(): string | null;
  pidNamespace(): string | null;
  /** `zombie`: ended, waiting to be reaped; it will never run again. */
  startTime(pid: number): { ticks: string; zombie: boolean } | null;
  /** Asks the kernel, not /proc, which may hide other users' processes. */
  exists(pid: number): boolean | null;
}

let cachedIdentity: ProcessIdentity | undefined;

/** This process's identity. Computed once, without spawning anything on Linux and Android. */
export function processIdentity(): ProcessIdentity {
  if (cachedIdentity && cachedIdentity.pid === process.pid) return cachedIdentity;
  const probe = hostProbe();
  cachedIdentity = {
    pid: process.pid,
    startTime: probe.startTime(process.pid)?.ticks ?? null,
    pidNamespace: probe.pidNamespace(),
    bootId: probe.bootId(),
    host: hostname(),
  };
  return cachedIdentity;
}

/**
 * Whether the process that `identity` names still runs.
 *
 * `gone` requires the same boot and pid namespace, and one of these: no process has that pid, the process that has it
 * started at another time, or it is a zombie. A different boot id may mean a reboot or another machine on a shared
 * disk, so the answer is `unknown`.
 */
export function isProcessAlive(
  identity: ProcessIdentity,
  probe: HostProbe = hostProbe(),
): Liveness {
  if (!Number.isSafeInteger(identity.pid) || identity.pid <= 0) return "unknown";
  const bootId = probe.bootId();
  const pidNamespace = probe.pidNamespace();
  if (bootId === null || pidNamespace === null) return "unknown";
  if (identity.bootId !== bootId || identity.pidNamespace !== pidNamespace) return "unknown";

  const exists = probe.exists(identity.pid);
  if (exists === null) return "unknown";
  if (!exists) return "gone";
  const now = probe.startTime(identity.pid);
  if (now === null) {
    // The process may have exited between the two queries.
    return probe.exists(identity.pid) === false ? "gone" : "unknown";
  }
  if (identity.startTime === null) return "unknown";
  if (now.ticks !== identity.startTime) return "gone";
  return now.zombie ? "gone" : "alive";
}

/** The probe for the system this runs on. */
export function hostProbe(): HostProbe {
  switch (process.platform) {
    case "linux":
    case "android":
      return procProbe;
    case "darwin":
      return darwinProbe;
    default:
      return blindProbe;
  }
}

/** Signal 0 asks for existence and permission only. */
function exists(pid: number): boolean | null {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code;
    if (code === "ESRCH") return false;
    return code === "EPERM" ? true : null;
  }
}

const procProbe: HostProbe = {
  bootId: once(() => readOrNull("/proc/sys/kernel/random/boot_id")),
  pidNamespace: once(() => procIsOurs() ? readPidNamespace() : null),
  startTime(pid) {
    if (!procIsOurs()) return null;
    // Read the task's file. User-mode emulators (qemu) fake a process's own /proc/PID/stat with a different start time
    // than other processes see, so a live owner would look like a reused pid.
    const fields = statFields(`/proc/${pid}/task/${pid}/stat`);
    const [state, ticks] = [fields[0], fields[19]];
    if (ticks === undefined || !/^\d+$/.test(ticks)) return null;
    const ended = state === "Z" || state === "X";
    return { ticks, zombie: ended && !hasOtherThreads(pid) };
  },
  exists,
};

/**
 * Names this process's pid namespace, or returns null if that is unknown.
 *
 * Stock Android kernels are built without pid namespaces, so all processes share one set of pids and
 * /proc/self/ns/pid does not exist. That is only concluded where /proc/self/ns/mnt does exist: the two
 * links arrived together in Linux 3.8, and only the pid link depends on a build option. An older
 * kernel, or a sandbox that hides the directory, may have namespaces that we cannot see.
 */
export function readPidNamespace(readlink: (path: string) => string = readlinkSync): string | null {
  try {
    return readlink("/proc/self/ns/pid");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") return null;
  }
  try {
    readlink("/proc/self/ns/mnt");
    return "none";
  } catch {
    return null;
  }
}

/** A leader that has ended shows as a zombie while its other threads may still be writing. */
function hasOtherThreads(pid: number): boolean {
  try {
    return readdirSync(`/proc/${pid}/task`).length > 1;
  } catch {
    return false;
  }
}

/**
 * False where /proc shows another pid namespace (its numbers are not ours), or where a time namespace
 * shifts the start times that are shown, so that two processes could read two values for one process.
 */
const procIsOurs = once(() => {
  try {
    if (readlinkSync("/proc/self") !== String(process.pid)) return false;
  } catch {
    return false;
  }
  const offsets = readOrNull("/proc/self/timens_offsets");
  return offsets === null || /^boottime\s+0\s+0$/m.test(offsets);
});

const darwinProbe: HostProbe = {
  bootId: once(() => run("/usr/sbin/sysctl", "-n", "kern.bootsessionuuid")),
  pidNamespace: () => "darwin",
  startTime(pid) {
    const line = run("/bin/ps", "-o", "stat=,lstart=", "-p", String(pid));
    const match = line === null ? null : /^(\S+)\s+(.+)$/.exec(line);
    if (match === null) return null;
    return { ticks: match[2]!.replace(/\s+/g, " "), zombie: match[1]!.startsWith("Z") };
  },
  exists,
};

/** For unsupported systems. No process can be proven dead, so an operator must remove stale locks. */
const blindProbe: HostProbe = {
  bootId: () => null,
  pidNamespace: () => null,
  startTime: () => null,
  exists,
};

function readOrNull(path: string): string | null {
  return readSystemFile(path, "utf8").trim() || null;
}

function run(program: string, ...args: string[]): string | null {
  try {
    const env = { LC_ALL: "C", TZ: "UTC" };
    return nodeChildProcess().execFileSync(program, args, {
      env,
      encoding: "utf8",
      timeout: 5000,
      // In a sandbox the program complains, which is of no use to our caller.
      stdio: ["ignore", "pipe", "ignore"],
    }).trim() || null;
  } catch {
    return null;
  }
}

function once<T>(compute: () => T): () => T {
  let result: { value: T } | undefined;
  return () => (result ??= { value: compute() }).value;
}

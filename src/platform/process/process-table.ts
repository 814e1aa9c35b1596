/** The processes that /proc lists. */
import { readdirSync, readFileSync, readlinkSync } from "node:fs";

export interface ListedProcess {
  readonly pid: number;
  readonly parent: number;
  readonly group?: number;
  readonly session?: number;
  readonly isZombie: boolean;
}

/** Returns no processes if /proc is missing or belongs to another pid namespace. */
export function listProcesses(): ListedProcess[] {
  try {
    if (readlinkSync("/proc/self") !== String(process.pid)) return [];
    return readdirSync("/proc").filter((name) => /^\d+$/.test(name)).flatMap(listed);
  } catch {
    return [];
  }
}

function listed(name: string): ListedProcess[] {
  try {
    const stat = readFileSync(`/proc/${name}/stat`, "latin1");
    // Parse after the program's name, which may contain any character.
    const [, state, parent, group, session] = stat.slice(stat.lastIndexOf(")")).split(" ");
    return [{
      pid: Number(name),
      parent: Number(parent),
      group: Number(group),
      session: Number(session),
      isZombie: state === "Z",
    }];
  } catch {
    // The process has exited.
    return [];
  }
}

export function descendantsOf(pid: number): number[] {
  const all = listProcesses();
  const found = new Set([pid]);
  for (const one of found) for (const child of all) if (child.parent === one) found.add(child.pid);
  found.delete(pid);
  return [...found];
}

/**
 * Sends SIGKILL to the descendants of `pid`, an unreaped child, but not to `pid` itself. Use it for programs that have
 * no process group of their own because they may need the terminal.
 */
export function killDescendants(pid: number): void {
  for (const one of descendantsOf(pid)) {
    try {
      process.kill(one, "SIGKILL");
    } catch {
      // Gone, or not ours to kill.
    }
  }
}

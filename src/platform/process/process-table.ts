/** The processes that /proc lists. */
import { readdirSync, readlinkSync } from "node:fs";
import { readSystemFile } from "../fs/system-file.ts";
import { quietly } from "../quietly.ts";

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

/** The fields of a process's or a thread's `stat` file from the third on, which is its state. None if it has exited. */
export function statFields(path: string): string[] {
  const stat = readSystemFile(path);
  // The program's name is in parentheses, and may contain any character.
  return stat === "" ? [] : stat.slice(stat.lastIndexOf(")") + 2).split(" ");
}

function listed(name: string): ListedProcess[] {
  const [state, parent, group, session] = statFields(`/proc/${name}/stat`);
  if (state === undefined) return [];
  return [{
    pid: Number(name),
    parent: Number(parent),
    group: Number(group),
    session: Number(session),
    isZombie: state === "Z",
  }];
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
  // A process may be gone, or not ours to kill.
  for (const one of descendantsOf(pid)) quietly(() => process.kill(one, "SIGKILL"));
}

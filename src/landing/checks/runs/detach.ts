/**
 * Starts the process of a detached run (run-process.ts).
 *
 *   caller ─▶ launcher (sh) ─▶ subshell ─▶ run ─▶ checks
 *
 * The run kills the launcher before its first check, and is then no descendant of the caller. Agents' tools stop a call
 * by signalling its descendants, children first, and a check that exits 0 on SIGTERM would seem to have passed.
 */
import type { Socket } from "node:net";
import type { Readable } from "node:stream";
import { nodeChildProcess } from "../../../platform/builtins.ts";
import { helperCommand, RUN_ARGUMENT } from "../../../platform/process/self.ts";
import { shell } from "../../../platform/process/shell.ts";
import { handOver } from "./locks.ts";
import { quietly } from "../../../platform/quietly.ts";
import type { Assignment } from "./supervise.ts";

export interface Detached {
  /** Resolves with the exit code, or with null after a signal. It does not keep this process alive. */
  readonly exited: Promise<number | null>;
}

/**
 * Prints the run's pid, and later its exit status. A background command gets no standard input, so descriptor 3 carries
 * it. The launcher stays until the run has read it, because the runtime closes the input of a child that has exited.
 */
const LAUNCH = '[ -x "$1" ] || exit; exec 3<&0; ' +
  '("$@" <&3 3<&- >/dev/null & echo $!; wait $!; echo $?) & wait';

/** A shell adds this to the number of the signal that ended a program. */
const SIGNALLED = 128;

/**
 * Starts the process in its own session and hands it the locks.
 * @param afterHandOver called before the process learns of its job
 * @returns null if no process can be started; the locks then name this process
 */
export async function detach(
  assignment: Assignment,
  afterHandOver: () => void,
): Promise<Detached | null> {
  const command = helperCommand(RUN_ARGUMENT, new URL("./run-process.ts", import.meta.url));
  if (command === null) return null;
  const { job, files, worktreeLocks } = assignment;
  // The process needs no token, and a check could read its environment.
  const env = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => job.env[name] !== null),
  );
  const locks = [...worktreeLocks, files.slotLock, files.keyLock];
  let child;
  try {
    child = nodeChildProcess().spawn(shell(), ["-c", LAUNCH, "sh", ...command], {
      cwd: "/",
      env,
      detached: true,
      stdio: ["pipe", "pipe", "ignore"],
    });
  } catch {
    return null;
  }
  const { pid: launcher, stdin, stdout } = child;
  child.on("error", () => {});
  stdin?.on("error", () => {});
  if (launcher === undefined || !stdin || !stdout) return null;
  const { started, exited } = followLauncher(stdout);
  const pid = await started;
  if (pid === null || !quietly(() => handOver(locks, pid))) {
    quietly(() => handOver(locks, process.pid));
    quietly(() => process.kill(-launcher, "SIGKILL"));
    return null;
  }
  afterHandOver();
  const input = JSON.stringify({ ...assignment, launcher });
  await Promise.race([new Promise<void>((resolve) => stdin.end(input, resolve)), exited]);
  child.unref();
  (stdout as Partial<Socket>).unref?.();
  return { exited };
}

/** Reads the output of {@link LAUNCH}. `started` has the run's pid, or null if there is no run. */
function followLauncher(output: Readable): Detached & { started: Promise<number | null> } {
  let text = "";
  output.on("error", () => {}).on("data", (chunk) => text += chunk);
  const numberInLine = (index: number): Promise<number | null> =>
    new Promise((resolve) => {
      output.on("close", () => resolve(null)).on("data", () => {
        const numbers = text.match(/^\d+\n/gm) ?? [];
        if (index < numbers.length) resolve(Number(numbers[index]));
      });
    });
  return {
    started: numberInLine(0),
    exited: numberInLine(1).then((status) => status !== null && status > SIGNALLED ? null : status),
  };
}

/**
 * Runs one command in its own session and process group, so that nothing it starts outlives it.
 *
 *   the command exits           ─▶ SIGKILL to the rest of the group
 *   timeout or abort            ─▶ SIGTERM to the group ─▶ SIGKILL after the grace period
 *   its permit has ended        ─▶ frozen until the permit is renewed; an abort then sends SIGKILL at once
 *   this process dies (SIGKILL) ─▶ a watcher in the group sees its socket close and kills the group
 *
 * Programs such as timeout(1) make further groups in the session. Where /proc lists them, they are stopped too.
 */
import { Buffer } from "node:buffer";
import { readFileSync } from "node:fs";
import type { Duplex } from "node:stream";
import { AgentqError, isAgentqError } from "../../errors.ts";
import { abortReason, systemClock } from "../clock.ts";
import { quietly } from "../quietly.ts";
import { startAwakeTimer } from "./awake-timer.ts";
import { guardSession, type Permit } from "./guard.ts";
import { listProcesses } from "./process-table.ts";
import { shell } from "./shell.ts";
import { type Piped, spawnPiped } from "./spawn-piped.ts";
import { listenToWatcher, WATCHED } from "./watcher.ts";

export type OnOutput = (chunk: Uint8Array, from: "stdout" | "stderr") => Promise<void> | void;

export interface CommandOptions {
  readonly cwd: string;
  /** Added to this process's environment. An undefined value removes the variable. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** Milliseconds after which the whole group is stopped. Time spent suspended does not count. */
  readonly timeoutMs: number;
  /** Aborting stops the whole group. The promise then rejects with the signal's reason. */
  readonly signal?: AbortSignal;
  /** Milliseconds between SIGTERM and SIGKILL when the group is stopped. Default: {@link GRACE_MS}. */
  readonly graceMs?: number;
  /** Called if this process was suspended for a long time while the command ran. */
  readonly onSuspend?: () => void;
  /** A program and its arguments that wrap the shell, such as a sandbox. */
  readonly wrapper?: readonly string[];
  /**
   * Receives stdout and stderr as they arrive. If it returns a promise, that stream is paused until the promise
   * settles or the command ends.
   */
  readonly onOutput?: OnOutput;
  /** Awaited when the command has exited by itself, before the rest of its group is killed. */
  readonly onExit?: (() => Promise<void>) | undefined;
  /** Kills the session's other groups also after a normal exit, which costs a scan of /proc. */
  readonly endsSession?: boolean;
  /** Sets `wasSignalled` in the result, which costs a round trip to the watcher. */
  readonly reportsSignals?: boolean;
  /** The command runs only while this is valid. */
  readonly permit?: Permit | undefined;
  /** Bytes for its standard input; without them it is closed. */
  readonly input?: Uint8Array;
}

export interface CommandResult {
  /** Exit status; null after a signal or a timeout. */
  readonly exit: number | null;
  readonly killedBy: string | null;
  readonly timedOut: boolean;
  /**
   * With `reportsSignals`: its process group got a signal such as SIGTERM, from outside or from the command itself.
   * A program that catches the signal may exit 0 with its work half done.
   */
  readonly wasSignalled?: boolean;
  readonly ms: number;
  /** The last {@link MAX_TAIL_BYTES} of its output, with stdout and stderr interleaved. */
  readonly tail: Uint8Array;
}

/** How much of a command's output is kept. */
export const MAX_TAIL_BYTES = 256 * 1024;

export const GRACE_MS = 5000;
const GRACE_POLL_MS = 25;

/** How long output that is still in the pipes may take to arrive after the command is gone. */
const DRAIN_MS = 2000;

const WHY_NOT_STARTED: Readonly<Record<string, string>> = {
  ENOENT: "the program was not found on PATH",
  EACCES: "permission denied",
  E2BIG: "its command line and environment are longer than the system allows",
  EAGAIN: "the limit on processes was reached",
  EMFILE: "this process has too many open files",
  ENFILE: "the system has too many open files",
  ENOMEM: "there is not enough memory",
  ENOEXEC: "the file is damaged or was built for another kind of machine",
  ETXTBSY: "its file is being written",
};

/** Errors for a lack of resources, which may be transient. */
const SHORT_OF: readonly unknown[] = ["EAGAIN", "EMFILE", "ENFILE", "ENOMEM"];

/** True if a program could not be started for a transient reason: a lack of resources, or a file being written. */
export function isShortage(error: unknown): error is AgentqError {
  if (!isAgentqError(error, "command-not-started")) return false;
  const errno = error.details?.errno;
  return errno === "ETXTBSY" || SHORT_OF.includes(errno);
}

/** The error for a program that the system did not start. */
export function notStarted(program: string, cause: unknown): AgentqError {
  const { code: errno, message } = cause as NodeJS.ErrnoException;
  const why = WHY_NOT_STARTED[errno ?? ""] ?? errno ?? message;
  return new AgentqError("command-not-started", `${program} could not be started: ${why}`, {
    cause,
    details: { program, errno },
    ...(SHORT_OF.includes(errno)
      ? { retryable: true, hint: "Raise the limit (ulimit -n, ulimit -u), or run fewer at once." }
      : errno === "ENOEXEC"
      ? { hint: "Install the program again, in a build for this machine." }
      : errno === "ETXTBSY"
      ? { retryable: true, hint: "Write a new version beside it and move it into place (mv)." }
      : {}),
  });
}

/**
 * Runs `command` with `sh -c` in its own process group, standard input closed unless `input` is given.
 *
 * @throws `command-not-started` when the shell or wrapper can't be run here; the abort reason
 */
export function runCommand(command: string, options: CommandOptions): Promise<CommandResult> {
  const sh = shell();
  const { signal, permit } = options;
  // A command with a permit waits for a line on its socket, which comes once it is guarded.
  const script = permit ? `read -r _ <&3 || exit; ${WATCHED}` : WATCHED;
  const words = [...(options.wrapper ?? []), sh, "-c", script, sh, command];
  if (signal?.aborted) return Promise.reject(abortReason(signal));
  const started = performance.now();
  return new Promise((resolve, reject) => {
    let piped: Piped;
    try {
      piped = spawnPiped(words[0]!, words.slice(1), {
        cwd: options.cwd,
        env: Object.fromEntries(
          Object.entries({ ...process.env, ...options.env }).filter(([, value]) =>
            value !== undefined
          ),
        ),
        detached: true,
        ...(options.input === undefined ? {} : { input: options.input }),
        socket: true,
      });
    } catch (cause) {
      return reject(notStarted(words[0]!, cause));
    }
    const { child, outputs, closed } = piped;
    const isFrozen = () => permit?.isValid() === false;
    const tail = createTail();
    const watch = child.stdio?.[3] as Duplex | null | undefined;
    let ended = false;
    outputs.forEach((stream, i) => {
      stream.on("data", (chunk: Uint8Array) => {
        tail.add(chunk);
        const taken = options.onOutput?.(chunk, i === 0 ? "stdout" : "stderr");
        if (!(taken instanceof Promise) || ended) return;
        stream.pause();
        taken.finally(() => stream.resume());
      });
    });
    const watcher = listenToWatcher(watch);
    const begin = () => void (watch?.writable && watch.write("\n"));
    const endGuard = permit && child.pid ? guardSession(child.pid, permit, begin) : () => {};

    let timedOut = false;
    let settled = false;
    let aborted = false;
    const send = (name: NodeJS.Signals) => {
      if (child.pid === undefined) return;
      const listed = deadline !== null || options.endsSession ? listProcesses() : [];
      const groups = listed.filter(({ session }) => session === child.pid).map(({ group }) =>
        group || child.pid!
      );
      // A group may be gone.
      for (const group of new Set([child.pid, ...groups])) {
        quietly(() => process.kill(-group, name));
      }
    };
    /** When the grace period ends; null until the group is asked to stop. */
    let deadline: number | null = null;
    let killTimer: ReturnType<typeof setTimeout> | undefined;
    const stop = () => {
      if (deadline !== null || ended) return;
      const graceMs = options.graceMs ?? GRACE_MS;
      deadline = performance.now() + graceMs;
      if (isFrozen()) return send("SIGKILL");
      send("SIGTERM");
      // A suspended process cannot run its handler.
      send("SIGCONT");
      killTimer = setTimeout(() => send("SIGKILL"), graceMs);
    };
    /** The shell dies of SIGTERM at once, while the programs that it started may still be cleaning up. */
    const isCleaningUp = () =>
      deadline !== null && performance.now() < deadline &&
      (hasMembers(child.pid!) ?? outputs.some((stream) => stream.readable));
    const stopTimer = startAwakeTimer(
      options.timeoutMs,
      () => {
        timedOut = true;
        stop();
      },
      options.onSuspend,
      isFrozen,
    );
    const onAbort = () => {
      aborted = true;
      stop();
    };
    signal?.addEventListener("abort", onAbort, { once: true });
    const settle = (finish: () => void) => {
      if (settled) return;
      settled = true;
      stopTimer();
      clearTimeout(killTimer);
      signal?.removeEventListener("abort", onAbort);
      for (const stream of outputs) stream.destroy();
      watch?.destroy();
      finish();
    };

    child.once("error", (cause) =>
      settle(() =>
        reject(
          notStarted(words[0]!, cause),
        )
      ));
    child.once("exit", async (code, killedBy) => {
      const ms = Math.round(performance.now() - started);
      // The time limit does not apply to draining the output.
      stopTimer();
      // A wrapper may have closed the socket.
      const failed = code !== 0 && killedBy === null && !timedOut && options.wrapper === undefined;
      // Little is left in the pipes, so backpressure ends here.
      ended = true;
      for (const stream of outputs) stream.resume();
      while (isCleaningUp()) await systemClock.sleep(GRACE_POLL_MS);
      clearTimeout(killTimer);
      // Only a signal silences the watcher, unless a wrapper closes the socket or ends it with the command.
      const signals = options.reportsSignals && {
        wasSignalled: deadline !== null ||
          (await watcher.wasSignalled() ?? options.wrapper === undefined),
      };
      if (deadline === null) await options.onExit?.().catch(() => {});
      // The rest of the group ends with the command, the watcher too.
      send("SIGKILL");
      endGuard();
      const finish = () =>
        settle(() => {
          if (aborted) reject(abortReason(signal!));
          else if (failed && !watcher.hasBegun) {
            reject(
              notStarted("sh", { code: "EAGAIN", message: Buffer.from(tail.bytes()).toString() }),
            );
          } else {
            resolve({
              exit: killedBy === null && !timedOut ? code : null,
              killedBy,
              timedOut,
              ...signals,
              ms,
              tail: tail.bytes(),
            });
          }
        });
      // A process that left the group may hold the pipes open for ever: wait a bounded time only.
      const drained = setTimeout(finish, DRAIN_MS);
      closed.then(() => {
        const end = () => {
          clearTimeout(drained);
          finish();
        };
        // The line on the socket may arrive after the exit.
        if (failed && !watcher.hasBegun) watcher.started.then(end);
        else end();
      });
    });
  });
}

/** Whether a session has a live process other than its watcher. Null where /proc cannot tell. */
function hasMembers(leader: number): boolean | null {
  const all = listProcesses();
  return all.length === 0 ? null : all.some(({ pid, session, isZombie }) => {
    try {
      return session === leader && !isZombie &&
        !readFileSync(`/proc/${pid}/cmdline`, "latin1").includes(WATCHED);
    } catch {
      return false;
    }
  });
}

/** Keeps the last {@link MAX_TAIL_BYTES} of what is added. */
function createTail(): { add(chunk: Uint8Array): void; bytes(): Uint8Array } {
  let chunks: Uint8Array[] = [];
  let size = 0;
  const joined = () => {
    const all = Buffer.concat(chunks);
    return all.length > MAX_TAIL_BYTES ? all.subarray(all.length - MAX_TAIL_BYTES) : all;
  };
  return {
    add(chunk) {
      chunks.push(chunk);
      size += chunk.length;
      if (size > 4 * MAX_TAIL_BYTES) {
        const kept = Buffer.from(joined());
        chunks = [kept];
        size = kept.length;
      }
    },
    bytes: joined,
  };
}

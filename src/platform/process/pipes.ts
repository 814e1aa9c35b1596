/**
 * Real pipes to child processes. Bun's own "pipes" are sockets, which cannot be opened by name: a program
 * that writes to /dev/stderr or reads /dev/stdin fails with ENXIO.
 *
 *   mkfifo, a few at a time ─▶ both ends opened ─▶ names removed ─▶ one end to the child, one read here
 *
 * Sockets are the fallback where mkfifo is missing or the file system has no FIFOs. macOS always gets sockets:
 * its kqueue does not report the end of a FIFO, and its /dev/stderr duplicates any kind of descriptor (fd(4)).
 */
import { closeSync, constants, openSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { setImmediate } from "node:timers";
import { nodeChildProcess, nodeOs, nodeStream } from "../builtins.ts";
import { temporaryDirectory } from "../fs/temporary.ts";

/** Both ends of a pipe, as file descriptors. `read` doesn't block, `write` does. */
export interface Pipe {
  readonly read: number;
  readonly write: number;
}

/** The part of Bun's API that this file uses. */
interface Runtime {
  file(fd: number): { stream(): ReadableStream<Uint8Array> };
}
const runtime = (globalThis as { Bun?: Runtime }).Bun;

const { O_RDONLY, O_WRONLY, O_NONBLOCK } = constants;

/** Unused pipes. They are made in growing batches, because each batch starts a program. */
const ready: Pipe[] = [];
let batch = 2;
const MAX_BATCH = 8;

/** Set to false after the first failure to create pipes, so that it is not retried. */
let possible = runtime !== undefined && process.platform !== "win32" &&
  process.platform !== "darwin";

/** Returns an unused pipe, or null if only sockets are available. */
export function openPipe(): Pipe | null {
  if (ready.length === 0 && possible) {
    try {
      ready.push(...makePipes(batch));
      batch = Math.min(2 * batch, MAX_BATCH);
    } catch {
      possible = false;
    }
  }
  return ready.pop() ?? null;
}

function makePipes(count: number): Pipe[] {
  const directory = temporaryDirectory(nodeOs().tmpdir(), PREFIX);
  try {
    const names = namesIn(directory, count);
    const made = nodeChildProcess().spawnSync("mkfifo", ["-m", "600", ...names], {
      stdio: "ignore",
    });
    if (made.status !== 0) throw made.error ?? new Error("mkfifo failed");
    return openAll(names);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

let preparing: Promise<void> | null = null;

/**
 * Makes the pipes for one program in the background. Wait for them before starting it: if it kills this
 * process, their names would stay on disk.
 */
export function preparePipes(): Promise<void> {
  if (!possible || ready.length > 0) return Promise.resolve();
  return preparing ??= new Promise<void>(prepare).finally(() => preparing = null);
}

/** Waits for {@link preparePipes}, if it is under way. */
export const pipesPrepared = (): Promise<void> | null => preparing;

function prepare(resolve: () => void): void {
  let directory: string | null = null;
  const end = () => {
    if (directory !== null) rmSync(directory, { recursive: true, force: true });
    resolve();
  };
  try {
    directory = temporaryDirectory(nodeOs().tmpdir(), PREFIX);
    const names = namesIn(directory, 2);
    const child = nodeChildProcess().spawn("mkfifo", ["-m", "600", ...names], { stdio: "ignore" });
    child.once("error", end);
    child.once("exit", (status) => {
      try {
        if (status === 0) ready.push(...openAll(names));
      } catch {
        // openPipe tries again.
      } finally {
        end();
      }
    });
  } catch {
    end();
  }
}

const PREFIX = "agentq-pipes-";

const namesIn = (directory: string, count: number): string[] =>
  Array.from({ length: count }, (_, i) => join(directory, String(i)));

function openAll(names: readonly string[]): Pipe[] {
  const pipes: Pipe[] = [];
  try {
    for (const name of names) {
      const read = openSync(name, O_RDONLY | O_NONBLOCK);
      try {
        pipes.push({ read, write: openSync(name, O_WRONLY) });
      } catch (error) {
        closeSync(read);
        throw error;
      }
    }
    return pipes;
  } catch (error) {
    pipes.forEach(closePipe);
    throw error;
  }
}

export function closePipe({ read, write }: Pipe): void {
  closeSync(read);
  closeSync(write);
}

/** Streams from a pipe's read end, and closes the descriptor when the stream ends. */
export function readPipe(read: number): Readable {
  const source = runtime!.file(read).stream().getReader();
  let open = true;
  const close = () => {
    if (open) closeSync(read);
    open = false;
  };
  return new (nodeStream().Readable)({
    read() {
      source.read().then(({ done, value }) => {
        if (done) close();
        // A full pipe resolves each read at once. Without a pause, signals and timers would never get a turn.
        setImmediate(() => this.push(done ? null : value));
      }, (error) => this.destroy(error));
    },
    destroy(error, done) {
      source.cancel().catch(() => {}).then(() => {
        close();
        done(error);
      });
    },
  });
}

/**
 * Returns a descriptor from which to read `bytes`, or null on failure. It is an unlinked file, because a pipe would
 * have to be filled while the program reads.
 */
export function inputFile(bytes: Uint8Array): number | null {
  if (!possible) return null;
  let directory: string | null = null;
  try {
    directory = temporaryDirectory(nodeOs().tmpdir(), "agentq-input-");
    const path = join(directory, "input");
    writeFileSync(path, bytes, { flag: "wx", mode: 0o600 });
    return openSync(path, O_RDONLY);
  } catch {
    return null;
  } finally {
    if (directory !== null) rmSync(directory, { recursive: true, force: true });
  }
}

/**
 * Writes to stdout and stderr completely, so that a fast exit loses nothing. A closed pipe ends the run as SIGPIPE
 * would, and any other write error on stdout (a full disk) is recorded as a failure. Writes to stdout wait for the
 * reader. Writes to stderr do not (see `outlet.ts`), apart from a short wait after a warning.
 */
import { fstatSync, writeSync } from "node:fs";
import { wasClosed } from "./closed.ts";
import { createOutlet, type Outlet, pause } from "./outlet.ts";
import { type PassOn, passOn } from "./forward.ts";
import { sinkFor } from "./sinks.ts";

let lost: string | null = null;
let looked = false;
let onClosed = (): void => endRun(141);

/** Returns `code`, or 2 with a message on stderr if the output was lost. */
export function codeAfterOutput(code: number): number {
  if (lost === null || code > 128) return code;
  if (!errorPrinted) {
    writeErr(
      `agentq: standard output can't be written: ${lost}\n` +
        "hint: Redirect the output somewhere writable. The command may have taken effect, so check before you repeat it.\n",
    );
  }
  return 2;
}

let errorPrinted = false;

/** Prints the error that ends the run on stderr. */
export function writeError(text: string): void {
  errorPrinted = true;
  sayOnStderr(text, true);
}

/** Why stdout cannot be written, or null if no failure is known. */
export function outputFault(): string | null {
  if (!looked) {
    looked = true;
    if (wasClosed(1)) lost ??= "it is closed";
  }
  return lost;
}

/** Calls `end` instead of exiting when the reader of standard output goes away. */
export function whenOutputCloses(end: () => void): void {
  onClosed = end;
}

/** Writes all of `text`, blocking while the pipe is full. */
function writeAll(fd: 1 | 2, text: string | Uint8Array): void {
  const bytes = typeof text === "string" ? new TextEncoder().encode(text) : text;
  let at = 0;
  while (at < bytes.length) {
    try {
      at += writeSync(fd, bytes, at);
    } catch (error) {
      const code = (error as { code?: string }).code;
      if (code === "EAGAIN") {
        pause(5);
        continue;
      }
      if (fd === 1) outputFailed(code ?? String(error));
      return;
    }
  }
  const notify = onFirstWrite.get(fd);
  onFirstWrite.delete(fd);
  notify?.();
}

const onFirstWrite = new Map<1 | 2, () => void>();

/** If stdout or stderr is a file in a clone, records it, so that a log stays out of that clone's commits. */
export async function recordOutputFiles(kind: "report" | "document"): Promise<void> {
  for (const fd of [1, 2] as const) {
    if (!isFile(fd)) continue;
    const { loadOutputRecords } = await import("../../src/landing/client/commands/presentation.ts");
    const records = await loadOutputRecords();
    records.trackDescriptor(fd, kind);
    // The file must be recognized while this command runs, and after it was killed.
    onFirstWrite.set(fd, records.updateOutputRecords);
  }
}

function isFile(fd: 1 | 2): boolean {
  try {
    return fstatSync(fd).isFile();
  } catch {
    // The descriptor is closed.
    return false;
  }
}

let answered = false;

/** Whether anything has gone to standard output. */
export function hasAnswered(): boolean {
  return answered;
}

/** Writes text or raw bytes to stdout, and waits for the reader. */
export function writeOut(text: string | Uint8Array): void {
  answered = true;
  outputFault(); // Writes to a stdout that was closed would succeed silently.
  // If both streams have the same reader, flush stderr first to keep the order.
  if (stderrBuffer && stdoutIsStderr()) stderrBuffer.settle(Infinity, Infinity);
  writeAll(1, text);
}

let passing: PassOn | null | undefined;

/**
 * Forwards another program's output to stdout unchanged, without blocking this process. If the reader is behind,
 * returns a promise that the caller must await before it forwards more.
 */
export function passOut(bytes: Uint8Array): Promise<void> | undefined {
  if (passing === undefined) {
    const sink = outputFault() === null ? sinkFor(1, outputFailed) : null;
    // If both streams have the same reader, earlier stderr output goes first.
    passing = sink &&
      passOn(sink, () => !stderrBuffer || !stdoutIsStderr() || stderrBuffer.settle(0, 0));
  }
  if (passing === null) return void writeOut(bytes);
  answered = true;
  return passing.pass(bytes);
}

/** Waits until most of the forwarded output has been written. @throws the signal's reason */
export async function passReady(signal: AbortSignal): Promise<void> {
  await passing?.ready(signal);
}

/**
 * Waits until all forwarded output is written. Once `stopping` is aborted, gives up after a second without progress.
 * Returns the number of unwritten bytes.
 */
export async function settlePassed(stopping: AbortSignal): Promise<number> {
  let [moved, before] = [performance.now(), Infinity];
  for (;;) {
    const left = passing?.left() ?? 0;
    if (left === 0) return 0;
    const now = performance.now();
    if (left !== before || !stopping.aborted) [moved, before] = [now, left];
    if (now - moved >= QUIET_MS) return left;
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}

/** Whether all output so far has reached its reader, as far as a writer can know. */
export function isOutputComplete(): boolean {
  return answered && !failed && outputFault() === null;
}

let failed = false;

function outputFailed(code: string): void {
  failed = true;
  if (code === "EPIPE") onClosed();
  else lost ??= code;
}

/** The buffer for stderr: null if none is needed, undefined before the first write. */
let stderrBuffer: Outlet | null | undefined;

function sayOnStderr(text: string, last: boolean): void {
  if (stderrBuffer === undefined) {
    const sink = sinkFor(2);
    stderrBuffer = sink && createOutlet(sink);
  }
  if (stderrBuffer === null) writeAll(2, text);
  else stderrBuffer.say(new TextEncoder().encode(text), last);
}

/** Writes to stderr without waiting for its reader. */
export function writeErr(text: string): void {
  sayOnStderr(text, false);
}

let one: boolean | undefined;

/** Whether stdout and stderr are the same pipe, terminal or socket, as with `2>&1`. */
function stdoutIsStderr(): boolean {
  if (one === undefined) {
    try {
      const [out, err] = [fstatSync(1), fstatSync(2)];
      one = out.dev === err.dev && out.ino === err.ino;
    } catch {
      one = false;
    }
  }
  return one;
}

/** How long to wait for the reader of stderr at exit: without progress, and in total. */
const QUIET_MS = 1000;
const MOST_MS = 10_000;

/** Waits briefly for buffered stderr output to be read. Call it before the process exits. */
export function settleStderr(): void {
  stderrBuffer?.settle(QUIET_MS, MOST_MS);
}

let isStderrStalled = false;

/**
 * Waits briefly until a warning is written. The command may next record that it has warned, and a kill would then lose
 * the warning for good. A stalled reader is waited for only once, so that leases are still renewed.
 */
export function flushWarning(): void {
  const limit = isStderrStalled ? 0 : QUIET_MS;
  isStderrStalled = stderrBuffer?.settle(limit, limit) === false;
}

/** Ends the process. */
export function endRun(code: number): never {
  settleStderr();
  process.exit(code);
}

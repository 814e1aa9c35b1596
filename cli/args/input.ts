/** Reads standard input for the commands that take it. */
import { fstatSync } from "node:fs";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { AgentqError } from "../../src/errors.ts";
import { wasClosed } from "../output/closed.ts";

/** Returns stdin. Throws `usage` if it was closed, and `io-error` if it cannot be read. */
function standardInput(): Readable {
  if (wasClosed(0)) {
    throw new AgentqError("usage", "standard input is closed", {
      hint: "Redirect a file or a pipe to it. For empty input, use < /dev/null.",
    });
  }
  try {
    if (fstatSync(0).isDirectory()) throw Object.assign(new Error(), { code: "EISDIR" });
    return process.stdin;
  } catch (error) {
    throw inputFault(error);
  }
}

/** No backend accepts a larger message. */
const MAX_INPUT_BYTES = 256 * 2 ** 20;

/** Yields stdin as it arrives. Throws like {@link standardInput}, `limit-exceeded`, or the reason of an aborted signal. */
export async function* inputChunks(signal: AbortSignal): AsyncGenerator<Uint8Array> {
  const stream = standardInput();
  const chunks = stream[Symbol.asyncIterator]();
  const stopped = stopping(signal);
  try {
    for (let size = 0;;) {
      const next = await Promise.race([chunks.next(), stopped]).catch((error) => {
        throw signal.aborted ? signal.reason : inputFault(error);
      });
      if (next.done) return;
      if ((size += next.value.length) > MAX_INPUT_BYTES) throw tooMuchInput();
      yield next.value;
    }
  } finally {
    stream.destroy();
  }
}

function tooMuchInput(): AgentqError {
  return new AgentqError(
    "limit-exceeded",
    `standard input has more than ${MAX_INPUT_BYTES / 2 ** 20} MiB`,
    {
      hint:
        "Save the data in a file and enqueue the file's name. With --lines, send fewer lines at a time.",
      details: { limit: MAX_INPUT_BYTES },
    },
  );
}

/** Yields the lines of stdin as they arrive. Throws like {@link standardInput}, also between lines. */
export async function* inputLines(signal: AbortSignal): AsyncGenerator<string> {
  const stream = standardInput();
  const lines = createInterface({ input: stream, crlfDelay: Infinity })[Symbol.asyncIterator]();
  // The line iterator does not report the stream's errors.
  const broken = new Promise<never>((_, reject) => stream.once("error", reject));
  broken.catch(() => {});
  const stopped = stopping(signal);
  try {
    for (;;) {
      const next = await Promise.race([lines.next(), broken, stopped]);
      signal.throwIfAborted();
      if (next.done) return;
      yield next.value;
    }
  } catch (error) {
    throw signal.aborted ? signal.reason : inputFault(error);
  }
}

/** Rejects with the signal's reason as soon as it is aborted. A command reads its input once, so the listener may stay. */
function stopping(signal: AbortSignal): Promise<never> {
  const stopped = new Promise<never>((_, reject) => {
    if (signal.aborted) reject(signal.reason);
    signal.addEventListener("abort", () => reject(signal.reason), { once: true });
  });
  stopped.catch(() => {}); // The caller may have stopped racing with this promise.
  return stopped;
}

/** Converts an error from reading stdin into `io-error`. */
function inputFault(error: unknown): AgentqError {
  const { code, message } = error as { code?: unknown; message?: unknown };
  const errno = typeof code === "string" ? code : undefined;
  const what = errno === "EISDIR" ? "it is a directory" : String(message ?? error);
  return new AgentqError("io-error", `standard input can't be read: ${what}`, {
    cause: error,
    hint: "Redirect a file or a pipe to standard input.",
    details: { errno },
  });
}

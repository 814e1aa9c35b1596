/** The plain file operations that the readers and writers of a repository share. */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { AgentqError } from "../errors.ts";
import { errnoOf, ioError } from "../platform/fs/durable.ts";

/** Runs `work` with an open file, and closes it. A new file gets the default permissions. */
export function withFile<T>(path: fs.PathLike, flags: fs.OpenMode, work: (fd: number) => T): T {
  const fd = fs.openSync(path, flags, 0o666);
  try {
    return work(fd);
  } finally {
    fs.closeSync(fd);
  }
}

/** Reads `length` bytes at `position` into a buffer of their own. There are fewer only at the end of the file. */
export function readAt(fd: number, position: number, length: number): Buffer {
  const data = Buffer.allocUnsafeSlow(length);
  let done = 0;
  while (done < length) {
    const count = fs.readSync(fd, data, done, length - done, position + done);
    if (count === 0) break;
    done += count;
  }
  return data.subarray(0, done);
}

/** Writes all of `data` at `position`, or else at the file's own position. */
export function writeAll(fd: number, data: Uint8Array, position?: number): void {
  for (let done = 0; done < data.length;) {
    const at = position === undefined ? null : position + done;
    done += fs.writeSync(fd, data, done, data.length - done, at);
  }
}

/** Creates or overwrites a file, and syncs its content. */
export function writeAndSync(path: string, content: string | Uint8Array): void {
  withFile(path, "w", (fd) => {
    fs.writeFileSync(fd, content);
    fs.fsyncSync(fd);
  });
}

/** Returns null if the file cannot be read, for whatever reason. */
export function readBytes(path: string): Buffer | null {
  try {
    return fs.readFileSync(path);
  } catch {
    return null;
  }
}

/** Like {@link readBytes}, for text. */
export const readText = (path: string, encoding: "utf8" | "latin1" = "utf8"): string | null =>
  readBytes(path)?.toString(encoding) ?? null;

/** Like {@link readBytes}, but only for a regular file. A check may have left a FIFO, and reading that would block forever. */
export function readRegularFile(path: string): Buffer | null {
  try {
    return fs.statSync(path, { throwIfNoEntry: false })?.isFile() ? fs.readFileSync(path) : null;
  } catch {
    return null;
  }
}

/** Returns null only if the file does not exist. @throws `io-error` */
export function readIfPresent(path: string): Buffer | null {
  try {
    return fs.readFileSync(path);
  } catch (error) {
    if (errnoOf(error) === "ENOENT") return null;
    throw ioError("read", path, error);
  }
}

/** The names in a directory. There are none if it cannot be listed. */
export function namesIn(directory: string): string[] {
  try {
    return fs.readdirSync(directory);
  } catch {
    return [];
  }
}

export function realPathOrNull(path: string): string | null {
  try {
    return fs.realpathSync(path);
  } catch {
    return null;
  }
}

/** Runs `work`. Returns undefined if it fails with an error of the system. */
export function ifPossible<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    if (errnoOf(error) === null) throw error;
  }
}

/** Removes a file that may be gone already. */
export function discard(path: string): void {
  try {
    fs.unlinkSync(path);
  } catch {
    // The file is already gone, or `git gc` will prune it later.
  }
}

export const codeOf = (cause: unknown): string | undefined => (cause as { code?: string }).code;

/** Whether a path does not exist, perhaps because one of its parents is a file. */
export const isMissing = (cause: unknown): boolean =>
  codeOf(cause) === "ENOENT" || codeOf(cause) === "ENOTDIR";

/** The `io-error` "Cannot ACTION (CODE)." One of our own errors is returned as it is. */
export function cannot(
  action: string,
  cause: unknown,
  details?: Record<string, unknown>,
): AgentqError {
  if (cause instanceof AgentqError) return cause;
  const message = `Cannot ${action} (${codeOf(cause) || cause}).`;
  return new AgentqError("io-error", message, { cause, details });
}

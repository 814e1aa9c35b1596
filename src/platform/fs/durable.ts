/**
 * Writes files durably: once a call has returned, the whole file survives a power cut.
 *
 *   write a private temp file → fsync it → rename it over the name → fsync the directory
 *
 * The rename makes the change atomic, and the directory's fsync makes it durable.
 */
import { statfsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { AgentqError } from "../../errors.ts";
import { quietly } from "../quietly.ts";
import { type FileSystem, nodeFiles } from "./files.ts";
import { randomBytes } from "../hash.ts";

export interface DurableOptions {
  /** Permission bits of the file. Default 0o600. */
  mode?: number;
  files?: FileSystem;
}

/** Creates or replaces a file atomically and durably. Readers see either the old or the new content. */
export function replaceFileDurable(
  path: string,
  content: string | Uint8Array,
  options: DurableOptions = {},
): void {
  const files = options.files ?? nodeFiles;
  const temp = join(
    dirname(path),
    `.${basename(path).slice(0, 200)}.${randomBytes(8).toString("hex")}.tmp`,
  );
  let created = false;
  try {
    const fd = files.create("durable.create-temp", temp, options.mode ?? 0o600);
    created = true;
    fill(files, fd, content);
    files.rename("durable.rename", temp, path);
  } catch (error) {
    if (created) quietly(() => files.unlink("durable.discard", temp));
    throw ioError("replace", path, error);
  }
  syncDirectory(dirname(path), files);
}

/** Syncs a directory. Throws `durability-unavailable` if the file system cannot do so (EINVAL, ENOTSUP). */
export function syncDirectory(path: string, files: FileSystem = nodeFiles): void {
  syncDirectoryAt(files, "durable.sync-directory", path);
}

/** Like {@link syncDirectory}, at a call site of the caller's. */
export function syncDirectoryAt<Site extends string>(
  files: FileSystem<Site>,
  site: Site,
  path: string,
): void {
  try {
    files.syncDirectory(site, path);
  } catch (error) {
    throw syncError(path, error);
  }
}

function fill(files: FileSystem, fd: number, content: string | Uint8Array): void {
  try {
    const bytes = typeof content === "string" ? new TextEncoder().encode(content) : content;
    files.write("durable.write", fd, bytes);
    files.sync("durable.sync", fd);
  } finally {
    files.close(fd);
  }
}

/** The system's error code (`ENOSPC`, …), or null for anything else. */
export function errnoOf(error: unknown): string | null {
  const code = (error as { code?: unknown } | null)?.code;
  return typeof code === "string" && /^E[A-Z0-9]+$/.test(code) ? code : null;
}

/** An `io-error` that names the operation and the path and keeps the errno. */
export function ioError(
  operation: string,
  path: string,
  cause: unknown,
  details: Record<string, unknown> = {},
): AgentqError {
  if (cause instanceof AgentqError) return cause;
  const errno = errnoOf(cause);
  // Bun's rm, which fs-safe also calls, reports every unexpected errno as EFAULT.
  if (errno === "EFAULT" && (cause as NodeJS.ErrnoException).syscall === "rm") {
    return new AgentqError("io-error", `can't ${operation} ${path}: a file can't be removed`, {
      cause,
      hint: "The runtime doesn't report why. Check the disk for I/O errors and free space.",
      details: { operation, path, ...details, errno: undefined },
    });
  }
  const said = cause instanceof Error ? cause.message : String(cause);
  const words = errno === null ? null : new RegExp(`^${errno}: ([^,]+)`).exec(said)?.[1];
  const reason = errno === null ? said : words ? `${words} (${errno})` : errno;
  const inodes = errno === "ENOSPC" && hasNoInodes(path);
  return new AgentqError("io-error", `can't ${operation} ${path}: ${reason}`, {
    cause,
    ...(inodes ? { hint: `${NO_INODES}.` } : {}),
    retryable: errno === "EINTR" || errno === "EMFILE" || errno === "ENFILE" || errno === "EAGAIN",
    details: { operation, path, ...(errno === null ? {} : { errno }), ...details },
  });
}

/** Runs `action`, and throws its failure as an {@link ioError}. */
export function withIoError<T>(operation: string, path: string, action: () => T): T {
  try {
    return action();
  } catch (cause) {
    throw ioError(operation, path, cause);
  }
}

/** Runs `write`, and names `path` if it fails: the runtime's errors of write(2) and fsync(2) name no file. */
export function writingTo<T>(path: string, write: () => T): T {
  try {
    return write();
  } catch (cause) {
    throw errnoOf(cause) === null ? cause : ioError("write", path, cause);
  }
}

const NO_INODES = "The file system has no free inodes. Remove some files";

/** Returns advice for a disk that is out of space or inodes, or null for any other error. */
export function makeRoom({ hint, details }: AgentqError): string | null {
  if (details?.errno !== "ENOSPC" && details?.errno !== "EDQUOT") return null;
  return hint === `${NO_INODES}.` ? NO_INODES : "The disk is full. Free some space";
}

/** Whether the file system has free space but no free inodes. */
function hasNoInodes(path: string): boolean {
  for (const at of [path, dirname(path), dirname(dirname(path))]) {
    try {
      const { files, ffree, bavail } = statfsSync(at);
      return files > 0 && ffree === 0 && bavail > 0;
    } catch {
      // The path does not exist. Try its parent, which is usually on the same file system.
    }
  }
  return false;
}

/** The error of a failed directory sync. */
export function syncError(path: string, cause: unknown): AgentqError {
  const errno = errnoOf(cause);
  if (errno === "EINVAL" || errno === "ENOTSUP" || errno === "EOPNOTSUPP") {
    return new AgentqError(
      "durability-unavailable",
      `the file system of ${path} cannot sync directories, so changes would not be durable ` +
        `(fsync: ${errno})`,
      { cause, details: { operation: "sync", path, errno } },
    );
  }
  return ioError("sync", path, cause);
}

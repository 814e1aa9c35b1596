/**
 * Validates ("admits") a store's file or directory, and checks that it is not replaced while it is read:
 *
 *   lstat → open without following links → fstat → read → lstat again
 *
 * The device and inode must stay the same throughout. Anything else is an error.
 */
import { AgentqError } from "../errors.ts";
import { linkTarget } from "../platform/fs/directory.ts";
import { errnoOf, ioError } from "../platform/fs/durable.ts";
import { type FileKind, type FileStat, type FileSystem, sameFile } from "../platform/fs/files.ts";
import { DIRECTORY_MODE, FILE_MODE } from "./layout.ts";
import type { StoreSite } from "./sites.ts";
import { shellWord } from "../platform/process/shell-word.ts";

export interface AdmissionPolicy {
  /** Whether permission bits and owners are checked. False with --allow-open-modes. */
  readonly strictModes: boolean;
}

export interface AdmittedFile {
  readonly stat: FileStat;
  readonly bytes: Uint8Array;
}

/** Like lstat, but returns null if the path does not exist. */
export function lstatOrNull(files: FileSystem<StoreSite>, path: string): FileStat | null {
  try {
    return files.lstat(path);
  } catch (error) {
    if (errnoOf(error) === "ENOTDIR") return null;
    throw ioError("look at", path, error);
  }
}

/** Validates a directory inside the store: mode 0700, owned by this user, and not a symlink. */
export function admitDirectory(
  files: FileSystem<StoreSite>,
  path: string,
  policy: AdmissionPolicy,
): FileStat {
  const stat = requireStat(files, path);
  assertKind(stat, "directory", path);
  assertOurs(files, stat, path, policy, DIRECTORY_MODE);
  return stat;
}

/** Validates the directory that holds the store: owned by this user, not writable by others, and not a symlink. */
export function admitRoot(
  files: FileSystem<StoreSite>,
  path: string,
  policy: AdmissionPolicy,
): FileStat {
  const stat = requireStat(files, path);
  if (stat.kind !== "directory") throw wrongKind(path, stat.kind, "directory", "root");
  if (policy.strictModes && files.hasModes) {
    assertOwner(files, stat, path);
    if ((stat.mode & 0o022) !== 0) {
      throw modeError(path, stat.mode);
    }
  }
  return stat;
}

/** Validates a store file (mode 0600, owned by this user, one link) and reads it, or only its first `head` bytes. */
export function admitFile(
  files: FileSystem<StoreSite>,
  path: string,
  policy: AdmissionPolicy,
  limit: number,
  head?: number,
): AdmittedFile {
  const before = requireStat(files, path);
  assertFile(files, before, path, policy);
  if (before.size > limit) {
    throw new AgentqError(
      "store-invalid",
      `${path} is ${before.size} bytes, which exceeds the limit of ${limit}`,
      {
        details: { path },
      },
    );
  }
  let fd: number;
  try {
    fd = files.openRead(path);
  } catch (error) {
    // ELOOP: it became a symlink between the two calls.
    if (errnoOf(error) === "ELOOP") throw changed(path);
    throw ioError("open", path, error);
  }
  try {
    const opened = files.fstat(fd);
    assertFile(files, opened, path, policy);
    if (!sameFile(before, opened)) throw changed(path);
    const bytes = head === undefined
      ? files.readAll(fd, opened.size, limit)
      : files.readAll(fd, head, head).subarray(0, head);
    if (bytes.length > limit) throw changed(path);
    const after = requireStat(files, path);
    if (!sameFile(opened, after) || after.links !== 1) throw changed(path);
    return { stat: opened, bytes };
  } catch (error) {
    throw ioError("read", path, error);
  } finally {
    files.close(fd);
  }
}

/**
 * Whether lstat shows that the admitted file is still in place and unchanged. A later file that reuses the inode would
 * have a later ctime.
 */
export function isUnchanged(
  files: FileSystem<StoreSite>,
  path: string,
  admitted: FileStat,
): boolean {
  const now = lstatOrNull(files, path);
  return now !== null && isAlike(now, admitted);
}

/** Throws `identity-changed` if the admitted file was replaced or modified. */
export function assertUnchanged(
  files: FileSystem<StoreSite>,
  path: string,
  admitted: FileStat,
): void {
  if (!isUnchanged(files, path, admitted)) throw changed(path);
}

/** Whether it is the same file, with unchanged metadata. */
export function isAlike(a: FileStat, b: FileStat): boolean {
  return sameFile(a, b) && a.kind === b.kind && a.links === b.links && a.mode === b.mode &&
    a.uid === b.uid && a.size === b.size && a.ctimeNs === b.ctimeNs && a.mtimeNs === b.mtimeNs;
}

/** Returns the current metadata. Throws `identity-changed` if the inode, type, mode, owner or a file's links differ. */
export function assertSame(
  files: FileSystem<StoreSite>,
  path: string,
  admitted: FileStat,
): FileStat {
  const now = lstatOrNull(files, path);
  const same = now !== null && sameFile(now, admitted) && now.kind === admitted.kind &&
    now.mode === admitted.mode && now.uid === admitted.uid;
  if (!same || (now.kind === "file" && now.links !== 1)) throw changed(path);
  return now;
}

export function changed(path: string): AgentqError {
  return new AgentqError(
    "identity-changed",
    `another program replaced, modified, linked or changed the mode of ${path} while it ` +
      "was in use",
    {
      details: { path },
    },
  );
}

function requireStat(files: FileSystem<StoreSite>, path: string): FileStat {
  const stat = lstatOrNull(files, path);
  if (stat !== null) return stat;
  throw new AgentqError("io-error", `can't look at ${path}: it no longer exists (ENOENT)`, {
    details: { operation: "look at", path, errno: "ENOENT" },
  });
}

function assertFile(
  files: FileSystem<StoreSite>,
  stat: FileStat,
  path: string,
  policy: AdmissionPolicy,
): void {
  assertKind(stat, "file", path);
  if (stat.links !== 1) {
    throw new AgentqError("identity-changed", `${path} has ${stat.links} hard links`, {
      hint: "A tool such as cp -al made a hard link to this file. Remove that copy, or see " +
        "Backups in docs/internals/store.md.",
      details: { path, links: stat.links },
    });
  }
  assertOurs(files, stat, path, policy, FILE_MODE);
}

function assertKind(stat: FileStat, kind: "file" | "directory", path: string): void {
  if (stat.kind !== kind) throw wrongKind(path, stat.kind, kind);
}

/** The error for a path of the wrong file type. Pass `root` if the user gave this path as the store's location. */
export function wrongKind(
  path: string,
  found: FileKind,
  wanted: "file" | "directory" | "lock file",
  root?: "root",
): AgentqError {
  const target = found === "symlink" ? linkTarget(path) : null;
  const what = target !== null
    ? `a symbolic link to ${shownPath(target)}`
    : found === "other"
    ? "a special file (a FIFO, socket or device)"
    : `a ${found}`;
  return new AgentqError("identity-changed", `${path} is ${what}, not a ${wanted}`, {
    ...(root === undefined ? {} : {
      hint: target === null || target === path
        ? "Pass the path of a directory."
        : `Use the real path, ${shownPath(target)}. agentq does not open a store through a ` +
          "symbolic link, because its target can change.",
    }),
    details: { path, ...(target === null ? {} : { target }) },
  });
}

/** Quotes a path that contains control characters, so that it prints on one line. */
function shownPath(path: string): string {
  // deno-lint-ignore no-control-regex -- finding control characters is what this is for
  return /[\x00-\x1f\x7f-\x9f]/.test(path) ? JSON.stringify(path) : path;
}

function assertOurs(
  files: FileSystem<StoreSite>,
  stat: FileStat,
  path: string,
  policy: AdmissionPolicy,
  mode: number,
): void {
  if (!policy.strictModes || !files.hasModes) return;
  assertOwner(files, stat, path);
  if (stat.mode !== mode) {
    throw modeError(path, stat.mode, mode);
  }
}

function assertOwner(files: FileSystem<StoreSite>, stat: FileStat, path: string): void {
  if (files.uid === null || stat.uid === files.uid) return;
  throw new AgentqError(
    "identity-changed",
    `${path} belongs to user ${stat.uid}, but agentq is running as user ${files.uid}`,
    { hint: "Run as the user that owns the store.", details: { path, uid: stat.uid } },
  );
}

const octal = (mode: number) => mode.toString(8).padStart(4, "0");

/** The error for a path whose mode is not `wanted` or, if that is omitted, a path that others can write to. */
function modeError(path: string, mode: number, wanted?: number): AgentqError {
  const why = wanted === undefined ? "others can write to it" : `it must be ${octal(wanted)}`;
  const change = wanted === undefined ? "go-w" : octal(wanted);
  return new AgentqError("mode-unsupported", `${path} has mode ${octal(mode)}: ${why}`, {
    hint: "If the file system does not support permissions, create the store with " +
      `--allow-open-modes. Otherwise restore the mode: chmod ${change} ${shellWord(path)}`,
    details: { path },
  });
}

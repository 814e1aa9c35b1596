/**
 * Inspects another process's lock file: who holds it, and whether that process is proved dead.
 *
 * The observer tests the owner's flock on the file (platform/process/proof.ts). The owner takes the flock before
 * recording it in the file, and the kernel releases it only when the owner's last thread has exited.
 */
import * as z from "zod/mini";
import { errnoOf, ioError } from "../../platform/fs/durable.ts";
import { type Descriptor, type FileStat, sameFile } from "../../platform/fs/files.ts";
import type { Liveness, ProcessIdentity } from "../../platform/process/host.ts";
import { livenessOfHolder } from "../../platform/process/proof.ts";
import { lstatOrNull, wrongKind } from "../admit.ts";
import { announcements, announcerLiveness } from "./announcements.ts";
import type { StorePlatform } from "../types.ts";

/** What a lock file says about its holder. */
export interface LockOwner extends ProcessIdentity {
  readonly token: string;
  /** ISO 8601, for people to read; never compared. */
  readonly createdAt: string;
  /** Set if the owner holds a flock on the file (see {@link flockMark}). Absent where flock is not reliable. */
  readonly flock?: string;
}

/** Identifies a flocked file by its file system type (in hexadecimal), device and inode. */
export function flockMark(fileSystem: number, { dev, ino }: FileStat): string {
  return `${fileSystem.toString(16)}:${dev}:${ino}`;
}

const ownerSchema = z.looseObject({
  token: z.string().check(z.regex(/^[0-9a-f]{32}$/)),
  pid: z.int().check(z.minimum(1)),
  startTime: z.nullable(z.string()),
  pidNamespace: z.nullable(z.string()),
  bootId: z.nullable(z.string()),
  host: z.string(),
  createdAt: z.string(),
  flock: z.optional(z.string()),
});

/** A lock file as another process sees it. */
export interface ObservedLock {
  readonly path: string;
  readonly stat: FileStat;
  readonly text: string;
  /** Null if the file is empty, partly written or not a lock file. */
  readonly owner: LockOwner | null;
  /** The name by which an operator refers to the lock: the owner's token, or `unreadable-<inode>`. */
  readonly token: string;
}

/** An upper bound on the size of a lock file. */
export const MAX_LOCK_BYTES = 16 * 1024;

/** Reads a lock file without changing it. Returns null if there is none. */
export function observeLock(platform: StorePlatform, path: string): ObservedLock | null {
  const { files } = platform;
  const stat = lstatOrNull(files, path);
  if (stat === null) return null;
  if (stat.kind !== "file") {
    throw wrongKind(path, stat.kind, "lock file");
  }
  let text = "";
  try {
    const fd = files.openRead(path);
    try {
      if (!sameFile(files.fstat(fd), stat)) return observeLock(platform, path);
      text = textOf(files, fd, stat.size);
    } finally {
      files.close(fd);
    }
  } catch (error) {
    if (errnoOf(error) === "ENOENT") return null;
    throw ioError("read", path, error);
  }
  const owner = parseOwner(text);
  return { path, stat, text, owner, token: owner?.token ?? `unreadable-${stat.ino}` };
}

/** Whether the lock's holder is proved gone. An unreadable lock is judged by its announcements. */
export function holderLiveness(platform: StorePlatform, lock: ObservedLock): Liveness {
  const { owner } = lock;
  if (owner !== null) {
    const liveness = livenessOfHolder(owner, () => byFlock(platform, lock, owner), platform.probe);
    // The owner may have released the lock and exited since it was read. That lock is not stale.
    return liveness === "gone" && !isStillThere(platform, lock) ? "unknown" : liveness;
  }
  // Skip announcements that hold a state. Their process had already written its owner, so its lock was not this one.
  const announced = announcements(platform, lock.path).filter(({ path }) =>
    lstatOrNull(platform.files, path)?.size === 0
  );
  if (announced.length === 0) return "unknown";
  const verdicts = announced.map((one) => announcerLiveness(platform, one));
  if (verdicts.includes("unknown")) return "unknown";
  if (verdicts.includes("alive")) return "alive";
  // If the lock is still the same file, its creator announced itself earlier and was among those just checked.
  return isStillThere(platform, lock) ? "gone" : "unknown";
}

/** Determines the owner's liveness by testing its flock on the observed file, if it recorded one. */
function byFlock(platform: StorePlatform, lock: ObservedLock, owner: LockOwner): Liveness {
  const { files } = platform;
  const type = files.flockable(lock.path);
  if (type === null || owner.flock !== flockMark(type, lock.stat)) return "unknown";
  let fd: number | undefined;
  try {
    fd = files.openRead(lock.path);
    if (!sameFile(files.fstat(fd), lock.stat)) return "unknown";
    const locked = files.flock(fd, "shared");
    if (locked === false) return "alive";
    // Compare the text too: the inode may now belong to a new lock whose owner has not flocked it yet.
    return locked === true && textOf(files, fd, lock.stat.size) === lock.text ? "gone" : "unknown";
  } catch (error) {
    if (errnoOf(error) === "ENOENT") return "unknown";
    throw ioError("read", lock.path, error);
  } finally {
    if (fd !== undefined) files.close(fd);
  }
}

function textOf(files: StorePlatform["files"], fd: Descriptor, size: number): string {
  return new TextDecoder().decode(files.readAll(fd, size, MAX_LOCK_BYTES));
}

/** Whether the observed lock still exists, with the same inode and content. */
export function isStillThere(platform: StorePlatform, observed: ObservedLock): boolean {
  const now = observeLock(platform, observed.path);
  return now !== null && sameFile(now.stat, observed.stat) && now.text === observed.text;
}

function parseOwner(text: string): LockOwner | null {
  try {
    return ownerSchema.parse(JSON.parse(text)) as LockOwner;
  } catch {
    return null;
  }
}

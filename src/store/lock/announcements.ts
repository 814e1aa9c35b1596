/**
 * An announcement is a file, named after a process's identity, that says it is taking a lock (see `exclusive.ts`).
 *
 * Where `FileSystem.flock` is available, a process flocks its announcement before it creates the lock, and keeps it
 * flocked. The second half of its token records this, and looks random to readers that do not know the convention. If
 * such an announcement is not flocked, its process is dead or has not started to create the lock. A process that finds
 * its announcement removed, or held by an observer, makes a new one.
 */
import { Buffer } from "node:buffer";
import { dirname, join } from "node:path";
import { errnoOf, ioError, withIoError } from "../../platform/fs/durable.ts";
import { sameFile } from "../../platform/fs/files.ts";
import { hash } from "../../platform/hash.ts";
import type { Liveness, ProcessIdentity } from "../../platform/process/host.ts";
import { bootOfLock, livenessOfHolder } from "../../platform/process/proof.ts";
import { lstatOrNull } from "../admit.ts";
import type { StorePlatform } from "../types.ts";

export interface Announcement {
  readonly path: string;
  /** Its first half equals the first half of the lock's token. */
  readonly token: string;
  /** The path of the lock that the process is taking. */
  readonly lock: string;
  readonly identity: ProcessIdentity;
}

/** Lists the announcements for the lock at `path`. */
export function announcements(platform: StorePlatform, path: string): Announcement[] {
  return allAnnouncements(platform, dirname(path)).filter(({ lock }) => lock === path);
}

/** Lists the announcements for all locks in the directory. */
export function allAnnouncements(platform: StorePlatform, directory: string): Announcement[] {
  const found: Announcement[] = [];
  for (const name of listDirectory(platform, directory)) {
    const match = ANNOUNCEMENT.exec(name);
    if (match === null) continue;
    const identity = announcedIdentity(match, platform.identity);
    const [, lock, token] = match as unknown as [string, string, string];
    found.push({ path: join(directory, name), token, lock: join(directory, lock), identity });
  }
  return found;
}

export function listDirectory(platform: StorePlatform, path: string): string[] {
  return withIoError("list", path, () => platform.files.readdir(path));
}

/** `<lock>.<token>.<pid>.<start time>.<kernel>` */
const ANNOUNCEMENT = /^(\..+)\.([0-9a-f]{32})\.([0-9]{1,10})\.([A-Za-z0-9_-]*)\.([0-9a-f]{16})$/;

const HALF = 16;

/** The token for a flocked announcement. Its second half is a hash of the file system type and the boot ID, if any. */
export function lockedToken(token: string, fileSystem: number, bootId: string | null): string {
  const tag = hash("sha256", `flock ${fileSystem} ${bootOfLock(bootId)}`).slice(0, HALF);
  return token.slice(0, HALF) + tag;
}

/** Whether the announcement belongs to the lock with this token. */
export function isOfToken(announcement: Announcement, token: string): boolean {
  return announcement.token.slice(0, HALF) === token.slice(0, HALF);
}

/**
 * Returns the liveness of the announcing process. "gone" also covers a process that has not started to create its lock.
 * In that case `whileGone` is called, and the process cannot take the lock with this announcement during the call.
 */
export function announcerLiveness(
  platform: StorePlatform,
  announcement: Announcement,
  whileGone: () => void = () => {},
): Liveness {
  let tested = "unknown" as Liveness;
  const testLock = () => tested = byLock(platform, announcement, whileGone);
  const liveness = livenessOfHolder(announcement.identity, testLock, platform.probe);
  if (liveness === "gone" && tested !== "gone") whileGone();
  return liveness;
}

function byLock(
  { files, probe }: StorePlatform,
  { path, token }: Announcement,
  whileGone: () => void,
): Liveness {
  const type = files.flockable(path);
  const wasLocked = type !== null &&
    [probe.bootId(), null].some((bootId) => token === lockedToken(token, type, bootId));
  if (!wasLocked) return "unknown";
  let fd: number;
  try {
    fd = files.openRead(path);
  } catch (error) {
    if (errnoOf(error) === "ENOENT") return "unknown";
    throw ioError("read", path, error);
  }
  try {
    const locked = files.flock(fd, "shared");
    if (locked === false) return "alive";
    const now = lstatOrNull(files, path);
    if (locked === null || now === null || !sameFile(now, files.fstat(fd))) return "unknown";
    whileGone();
    return "gone";
  } finally {
    files.close(fd);
  }
}

/** The path of the announcement for a process that takes the lock at `path`. */
export function announcementPath(path: string, token: string, identity: ProcessIdentity): string {
  const start = Buffer.from(identity.startTime ?? "").toString("base64url");
  return `${path}.${token}.${identity.pid}.${start}.${kernelHash(identity)}`;
}

/** Parses an announcement's name. Its boot ID and pid namespace are hashed, so they are known only if they are ours. */
function announcedIdentity(match: RegExpExecArray, ours: ProcessIdentity): ProcessIdentity {
  const start = Buffer.from(match[4]!, "base64url").toString();
  const known = match[5] === kernelHash(ours);
  return {
    pid: Number(match[3]),
    startTime: start === "" ? null : start,
    pidNamespace: known ? ours.pidNamespace : null,
    bootId: known ? ours.bootId : null,
    host: "",
  };
}

function kernelHash({ bootId, pidNamespace }: ProcessIdentity): string {
  return hash("sha256", JSON.stringify([bootId, pidNamespace])).slice(0, 16);
}

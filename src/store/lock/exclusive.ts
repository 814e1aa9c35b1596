/**
 * A lock file that at most one process holds, and whose holder can be proved dead after a crash.
 *
 *   announce ──▶ create (O_EXCL) ──▶ write owner ─ ─ held ─ ─ ▶ withdraw ──▶ release
 *                    │ exists
 *                    └──▶ withdraw, not ours
 *
 * A process killed between creating the lock and writing its owner would leave an empty file. So it first creates an
 * *announcement*: a sibling file named after its identity, which takes one system call and exists for as long as the
 * lock may be empty. An empty lock is proved stale if it has announcements and all of their processes are dead. A
 * transaction withdraws its announcement by writing the new state to it and renaming it to state.json.
 *
 * Where flock is reliable, both files are flocked while they are open. Processes in another container cannot see the
 * holder's pid, but can test the flock to learn that it has exited (see `observed-lock.ts`).
 *
 * To remove a stale lock, a process must hold `<lock>.recover-<token>`, a lock of the same kind named after the stale
 * lock's token. Tokens are never reused, so when two processes prove the same owner dead, the slower one cannot remove
 * a lock that a third process has taken in the meantime.
 */
import { Buffer } from "node:buffer";
import { dirname } from "node:path";
import { AgentqError, isAgentqError } from "../../errors.ts";
import { errnoOf, ioError } from "../../platform/fs/durable.ts";
import { type FileStat, sameFile } from "../../platform/fs/files.ts";
import { assertUsableUmask } from "../../platform/fs/umask.ts";
import { quietly } from "../../platform/quietly.ts";
import { lstatOrNull } from "../admit.ts";
import { announcementPath, lockedToken } from "./announcements.ts";
import { FILE_MODE } from "../layout.ts";
import { flockMark, type LockOwner, MAX_LOCK_BYTES } from "./observed-lock.ts";
import type { StorePlatform } from "../types.ts";

export interface ExclusiveFile {
  readonly path: string;
  readonly token: string;
  readonly fd: number;
  readonly stat: FileStat;
  readonly content: Uint8Array;
  /** Empty until a transaction writes the new state to it. Null once it has been renamed or removed. */
  announcement: { readonly path: string; readonly fd: number } | null;
}

/** Takes the lock, or returns null if the file already exists. */
export function tryExclusive(platform: StorePlatform, path: string): ExclusiveFile | null {
  const { files, identity } = platform;
  const directory = dirname(path);
  if (files.hasModes) assertUsableUmask(directory);
  const token = platform.token();
  const type = files.flockable(directory);
  let announced: ExclusiveFile["announcement"] = null;
  let fd: number | undefined;
  try {
    announced = announce(platform, path, token, type);
    try {
      fd = files.create("lock.create", path, FILE_MODE);
    } catch (error) {
      if (errnoOf(error) !== "EEXIST") throw error;
      files.close(announced.fd);
      const { path: mine } = announced;
      announced = null;
      withdraw(platform, mine);
      return null;
    }
    const stat = files.fstat(fd);
    const flocked = type !== null && files.flock(fd, "exclusive") === true;
    const owner: LockOwner = {
      token,
      ...identity,
      createdAt: new Date().toISOString(),
      ...(flocked ? { flock: flockMark(type, stat) } : {}),
    };
    const content = new TextEncoder().encode(JSON.stringify(owner) + "\n");
    files.write("lock.write", fd, content);
    return { path, token, fd, stat, content, announcement: announced };
  } catch (error) {
    // Build the error before cleaning up, which may free the disk space whose lack caused the failure.
    const failure = ioError("lock", path, error);
    // Nothing relies on the lock yet, so remove it. If that fails, keep the announcement so that the lock can be proved
    // stale later. Close the announcement last, because releasing its flock makes the lock look stale.
    let released = true;
    if (fd !== undefined) {
      released = quietly(() => files.unlink("lock.release", path));
      files.close(fd);
    }
    if (announced !== null) {
      files.close(announced.fd);
      const { path: mine } = announced;
      if (released) quietly(() => withdraw(platform, mine));
    }
    throw failure;
  }
}

function announce(
  platform: StorePlatform,
  path: string,
  token: string,
  type: number | null,
): { readonly path: string; readonly fd: number } {
  const { files, identity } = platform;
  if (type !== null) {
    const locked = announcementPath(path, lockedToken(token, type, identity.bootId), identity);
    const fd = files.create("lock.announce", locked, FILE_MODE);
    try {
      // Another process may have flocked or removed the file before this one could flock it.
      if (files.flock(fd, "exclusive") === true && files.fstat(fd).links === 1) {
        return { path: locked, fd };
      }
    } catch {
      // Fall back to an announcement without a flock.
    }
    files.close(fd);
    withdraw(platform, locked);
  }
  const plain = announcementPath(path, token, identity);
  return { path: plain, fd: files.create("lock.announce", plain, FILE_MODE) };
}

/** Removes an announcement, unless an operator already has. */
function withdraw(platform: StorePlatform, announcement: string): void {
  try {
    platform.files.unlink("lock.withdraw", announcement);
  } catch (error) {
    if (errnoOf(error) !== "ENOENT") throw error;
  }
}

/** Throws `lock-lost` unless the path is still the held file. The open descriptor prevents reuse of the inode. */
export function assertHeld(platform: StorePlatform, held: ExclusiveFile): void {
  const now = lstatOrNull(platform.files, held.path);
  if (now !== null && sameFile(now, held.stat)) return;
  throw new AgentqError("lock-lost", `${held.path} is no longer held by this process`, {
    details: { path: held.path },
  });
}

/**
 * The locks that this process failed to remove, by file system. Nobody can prove them stale while this process runs, so
 * its next operation removes them first. The key is the file system's `unlink` function, which is shared by variants
 * that differ only in how they sync.
 */
const unreleased = new WeakMap<object, Set<ExclusiveFile>>();

/** Releases the lock if it is still held. If that fails, keeps it for {@link releaseLeftovers}. Never throws. */
export function releaseOrKeep(platform: StorePlatform, held: ExclusiveFile): void {
  try {
    release(platform, held);
  } catch {
    const left = unreleased.get(platform.files.unlink) ?? new Set();
    unreleased.set(platform.files.unlink, left.add(held));
  }
}

/** Retries the releases that failed in {@link releaseOrKeep}. Throws `io-error` if one fails again. */
export function releaseLeftovers(platform: StorePlatform): void {
  const left = unreleased.get(platform.files.unlink);
  for (const held of left ?? []) {
    release(platform, held);
    left!.delete(held);
  }
}

function release(platform: StorePlatform, held: ExclusiveFile): void {
  const { files } = platform;
  try {
    if (held.announcement !== null) {
      withdraw(platform, held.announcement.path);
      files.close(held.announcement.fd);
      held.announcement = null;
    }
    assertHeld(platform, held);
    const content = files.readAll(held.fd, held.content.length, MAX_LOCK_BYTES);
    // If another program has rewritten the file in place, leave it alone.
    if (Buffer.compare(content, held.content) === 0) files.unlink("lock.release", held.path);
  } catch (error) {
    // A lost lock needs no removal.
    if (!isAgentqError(error, "lock-lost")) throw ioError("release", held.path, error);
  }
  files.close(held.fd);
}

/**
 * Cleans up after processes that were killed during a push: their ref locks, `.keep` files and liveness
 * markers. The marker lets other containers prove a file stale.
 *
 * A process that needs a stale lock breaks it itself (ref-lock.ts). The marker must outlive everything that
 * names it, so a later push removes all files of a dead process, the marker last. The marker lists its locks.
 */
import { dirname } from "node:path";
import { type EndedLife, endedLives, type Life } from "../../../platform/process/liveness.ts";
import { discardOrphans, keepFiles, releaseOrphans } from "./keep.ts";
import { breakStaleLock, readLock } from "./ref-lock.ts";

/** Attempts to break one lock. The process that began to break it may have died too, leaving its own lock. */
const TRIES = 4;

/** Removes the files of dead processes. It never throws: files that cannot be removed are left for the next push. */
export function buryDead(commonDir: string, packDirectory: string, life: Life | null): void {
  visitDeadLives(commonDir, (dead) => {
    releaseOrphans(packDirectory, commonDir);
    discardOrphans(dirname(packDirectory), commonDir);
    for (const ended of dead) removeLocksOf(ended, commonDir, life);
  });
}

/** Calls `work` with the markers of dead processes, if there are any. Never throws. */
export function visitDeadLives(lives: string, work: (dead: readonly EndedLife[]) => void): void {
  let dead: EndedLife[] = [];
  try {
    dead = endedLives(lives);
    if (dead.length > 0) work(dead);
  } catch {
    // The next owner of a lock tries again, and the next write will report a disk error.
  } finally {
    for (const ended of dead) ended.leave();
  }
}

/** Breaks the locks that a dead process noted. Removes its marker once none of them names it. */
export function removeLocksOf(ended: EndedLife, lives: string, life: Life | null): void {
  const held = ended.notes.filter(isLockPath).map((path) => `${lives}/${path}`).filter((lock) => {
    const tryAgain = () => breakStaleLock(lock, { lives, life });
    for (let tries = 0; tries < TRIES && isOf(ended, lock) && tryAgain();) tries++;
    return isOf(ended, lock);
  });
  if (held.length === 0) ended.forget();
}

/**
 * Removes this process's liveness marker after a push. Unless `tidied`, it stays while files still name it, so
 * that others can remove them. Never throws.
 */
export function endLife(
  life: Life,
  commonDir: string,
  packDirectory: string,
  tidied: boolean,
): void {
  try {
    const left = () =>
      life.noted.some((path) => isOf(life, `${commonDir}/${path}`)) ||
      keepFiles(packDirectory).some((path) => isOf(life, path));
    if (tidied || !left()) life.end();
  } catch {
    // Keep the marker, because files may still refer to it.
  } finally {
    life.abandon();
  }
}

function isOf({ mark }: { readonly mark: string }, lock: string): boolean {
  const owner = readLock(lock);
  return typeof owner === "object" && owner.life === mark;
}

/** A marker's notes are untrusted, so only lock paths inside the repository are accepted. */
function isLockPath(note: string): boolean {
  return note.endsWith(".lock") && !note.startsWith("/") && !note.split("/").includes("..");
}

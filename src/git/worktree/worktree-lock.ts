/**
 * The lock that gives one process at a time the use of a worktree. A dead owner's lock is taken over.
 *
 *   <directory>/<name>.lock   identifies the owner, so that its death can be proven (file/ref-lock.ts)
 *   <directory>/<name>.beat   a heartbeat, touched every BEAT_MS while the owner lives
 *
 *   free ─take─▶ held ─release─▶ free
 *                  └─ owner proven gone: taken at once
 *                  └─ owner's state unknown (another machine or boot) and no heartbeat for SILENCE_MS
 *                     on the watcher's monotonic clock: taken by the watcher
 */
import fs from "node:fs";
import type { Clock } from "../../platform/clock.ts";
import { ioError, writingTo } from "../../platform/fs/durable.ts";
import { quietly } from "../../platform/quietly.ts";
import { ownerLiveness, readLock, releaseLock } from "../transport/file/ref-lock.ts";
import { takeSingleLock } from "../transport/file/single-lock.ts";

export const BEAT_MS = 5_000;
export const SILENCE_MS = 60_000;

export interface WorktreeLock {
  release(): void;
}

/**
 * Replaces a held lock with a plain file. The sandbox of Claude Code renames the links that it finds in a git
 * directory, so a lock must not stay one for long.
 * @throws `io-error`
 */
export function replaceLock(path: string, text: string): void {
  const temporary = `${path}.new`;
  fs.rmSync(temporary, { force: true });
  writingTo(temporary, () => fs.writeFileSync(temporary, text, { flag: "wx" }));
  fs.renameSync(temporary, path);
}

/** Takes a worktree's lock, or returns null if another process may be using it. */
export function takeWorktreeLock(directory: string, name: string): WorktreeLock | null {
  const path = `${directory}/${name}.lock`;
  const beat = `${directory}/${name}.beat`;
  const lock = takeSingleLock(path, directory);
  if (lock === null) return null;
  quietly(() => replaceLock(path, lock.text));
  const touch = () => fs.writeFileSync(beat, lock.nonce);
  try {
    touch();
  } catch (cause) {
    lock.release();
    throw ioError("write", beat, cause);
  }
  const timer = setInterval(() => {
    try {
      touch();
    } catch {
      // A full disk must not crash the process from a timer. The main work will report it.
    }
  }, BEAT_MS);
  timer.unref();
  return {
    release() {
      clearInterval(timer);
      lock.release();
    },
  };
}

/** Whether a worktree is unlocked, or its lock's owner is proven dead. */
export function isUnowned(directory: string, name: string): boolean {
  const owner = readLock(`${directory}/${name}.lock`);
  return owner === "absent" || owner !== "foreign" && ownerLiveness(owner, directory) === "gone";
}

/** Watches the heartbeats of lock owners that cannot be proven dead, and breaks their locks after `silenceMs`. */
export function watchSilence(directory: string, clock: Clock, silenceMs = SILENCE_MS) {
  const seen = new Map<string, { mark: string; since: number }>();
  return {
    /** Removes the lock of `name` if such an owner has been silent too long. Returns true if the lock is gone. */
    breakSilent(name: string): boolean {
      const path = `${directory}/${name}.lock`;
      const owner = readLock(path);
      if (owner === "absent") return true;
      if (owner !== "foreign" && ownerLiveness(owner, directory) !== "unknown") return false;
      const stat = fs.statSync(`${directory}/${name}.beat`, {
        bigint: true,
        throwIfNoEntry: false,
      });
      const mark = `${owner === "foreign" ? "" : owner.nonce} ${stat?.mtimeNs ?? ""}`;
      const before = seen.get(name);
      if (before?.mark !== mark) {
        seen.set(name, { mark, since: clock.monotonic() });
        return false;
      }
      if (clock.monotonic() - before.since < silenceMs) return false;
      seen.delete(name);
      releaseLock(path);
      return true;
    },
  };
}

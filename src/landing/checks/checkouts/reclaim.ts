/** A check can fill the disk. The worktrees are then emptied, build caches included, or nothing could land. */
import { statfsSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { basename, dirname } from "node:path";
import { isAgentqError } from "../../../errors.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import { listWorktrees } from "../../../git/worktree/worktree.ts";
import { emptyWorktree } from "../../../git/worktree/worktree-empty.ts";
import {
  isUnowned,
  takeWorktreeLock,
  type WorktreeLock,
} from "../../../git/worktree/worktree-lock.ts";
import { errnoOf, ioError } from "../../../platform/fs/durable.ts";
import { removeSpares } from "./unused-checkouts.ts";

/** With less than this, a result cannot be recorded. */
const LEAST = { bytes: 1 << 20, inodes: 32 };

const emptied = (path: string): string =>
  `the disk is full: removed the files in ${path}, where checks run`;

/** A check that reports a full disk is believed if less than this is free. It may have removed its files since. */
const LOW_BYTES = 1 << 30;
const NO_SPACE = /No space left on device|ENOSPC|Disk quota exceeded/i;

export function isDiskFull(path: string, leastBytes: number = LEAST.bytes): boolean {
  try {
    const { bavail, bsize, blocks, ffree, files } = statfsSync(path);
    // A file system that does not track blocks or inodes reports a total of 0.
    return blocks > 0 && bavail * bsize < leastBytes || files > 0 && ffree < LEAST.inodes;
  } catch {
    return false;
  }
}

/**
 * Whether so little is free that an ordinary check may run out: under a twentieth of the disk, or under both half of it
 * and {@link LOW_BYTES}. Ask once the run's own files are gone. A check that fills a roomier disk is itself the cause.
 */
function isNearlyFull(path: string): boolean {
  try {
    const { bsize, blocks, ffree, files } = statfsSync(path);
    const total = blocks * bsize;
    return ffree < files / 20 ||
      isDiskFull(path, Math.max(LEAST.bytes, total / 20, Math.min(total / 2, LOW_BYTES)));
  } catch {
    return false;
  }
}

export const mentionsFullDisk = (output: string): boolean => NO_SPACE.test(output);

/** Empties a worktree that the caller holds if the disk is full. Returns true if it was full. */
export function emptyIfFull(path: string, warn?: (text: string) => void): boolean {
  if (!isDiskFull(path)) return false;
  if (emptyWorktree(path)) warn?.(emptied(path));
  return true;
}

/**
 * Notes about the disk for the report of a failed check.
 * @throws `io-error` if the disk is nearly full even without the check's files, which is not the ticket's fault
 */
export function diskNotes(path: string, warn?: (text: string) => void): string[] {
  if (!emptyIfFull(path, warn)) return [];
  if (!isNearlyFull(path)) return ["the lander's disk was full when the check ended"];
  throw staysFull(path);
}

function staysFull(path: string): Error {
  const full = Object.assign(new Error("ENOSPC: no space left on device"), { code: "ENOSPC" });
  return ioError("run a check in", path, full);
}

/** Those of the places where a check writes that have little space. */
const lowPlaces = (checkout: string): string[] =>
  [checkout, tmpdir(), homedir()].filter((path) => isDiskFull(path, LOW_BYTES));

/**
 * Examines the disks after a failed check has complained of a full one.
 * @throws `io-error` if one is nearly full even without the files of the checkout
 */
export function assertRoom(checkout: string, warn?: (text: string) => void): void {
  const isCrowded = lowPlaces(checkout).includes(checkout) && isNearlyFull(checkout);
  if (isCrowded && emptyWorktree(checkout)) warn?.(emptied(checkout));
  const full = lowPlaces(checkout).find(isNearlyFull);
  if (full !== undefined) throw staysFull(full);
}

/**
 * Whether a failed check ran out of space in its checkout, in the temporary directory or in the home directory.
 * @throws what {@link assertRoom} throws
 */
export function ranOutOfSpace(
  checkout: string,
  output: string,
  warn?: (text: string) => void,
): boolean {
  if (!mentionsFullDisk(output) || lowPlaces(checkout).length === 0) return false;
  assertRoom(checkout, warn);
  return true;
}

/** Runs `work`. If the disk is full, removes the spares, empties the idle worktrees and, if that removed any files, retries once. */
export async function withRoom<T>(
  repository: Repository,
  directory: () => string,
  work: () => Promise<T>,
  warn?: (text: string) => void,
): Promise<T> {
  for (let tries = 1;; tries++) {
    try {
      return await work();
    } catch (error) {
      if (!isFull(error)) throw error;
      let freed: string[];
      let hadSpares: boolean;
      try {
        hadSpares = removeSpares(directory());
        // Also do this after the last attempt, so that a checkout that does not fit frees its space.
        freed = listWorktrees(repository, directory()).filter(emptyIfFree);
      } catch {
        throw error;
      }
      if (freed.length === 0 && !hadSpares || tries > 1) throw error;
      for (const path of freed) warn?.(emptied(path));
    }
  }
}

export function isFull(error: unknown): boolean {
  const errno = isAgentqError(error) ? error.details?.errno : errnoOf(error);
  return errno === "ENOSPC" || errno === "EDQUOT";
}

/** Empties an idle worktree. If the disk is too full for a lock, nobody can hold one, so delete until it fits. */
function emptyIfFree(path: string): boolean {
  const place = [dirname(path), basename(path)] as const;
  let lock = null as WorktreeLock | null;
  try {
    return emptyWorktree(path, () => {
      try {
        return (lock ??= takeWorktreeLock(...place)) !== null;
      } catch (error) {
        if (!isFull(error)) throw error;
        return isUnowned(...place);
      }
    });
  } finally {
    lock?.release();
  }
}

/** A check can fill the disk. What it left in our worktrees goes then, build caches too: else nothing could land. */
import { statfsSync } from "node:fs";
import { basename, dirname } from "node:path";
import { isAgentqError } from "../errors.ts";
import type { Repository } from "../git/repository.ts";
import { listWorktrees } from "../git/worktree.ts";
import { emptyWorktree } from "../git/worktree-empty.ts";
import { isUnowned, takeWorktreeLock, type WorktreeLock } from "../git/worktree-lock.ts";
import { errnoOf } from "../platform/durable.ts";

/** Too little to record a result in. */
const LEAST = { bytes: 1 << 20, inodes: 32 };

const emptied = (path: string): string =>
  `the disk is full: removed the files in ${path}, where checks run`;

/** After a check, with the worktree still held. */
export function emptyIfFull(path: string, warn?: (text: string) => void): void {
  try {
    const { bavail, bsize, blocks, ffree, files } = statfsSync(path);
    // A file system that doesn't count has a total of 0.
    if (!(blocks > 0 && bavail * bsize < LEAST.bytes || files > 0 && ffree < LEAST.inodes)) return;
  } catch {
    return;
  }
  emptyWorktree(path);
  warn?.(emptied(path));
}

/** Where `work` fails for lack of space, empties the worktrees that nobody uses; if they had files, tries once more. */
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
      try {
        // After the last try too: a checkout that doesn't fit must not keep the room that it took.
        freed = listWorktrees(repository, directory()).filter(emptyIfFree);
      } catch {
        throw error;
      }
      if (freed.length === 0 || tries > 1) throw error;
      for (const path of freed) warn?.(emptied(path));
    }
  }
}

function isFull(error: unknown): boolean {
  const errno = isAgentqError(error) ? error.details?.errno : errnoOf(error);
  return errno === "ENOSPC" || errno === "EDQUOT";
}

/** The lock takes room too. While there is none, nobody else can take it either, and files go one by one until there is. */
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

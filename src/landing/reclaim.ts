/** A check can fill the disk. What it left in our worktrees goes then, build caches too: else nothing could land. */
import { statfsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { isAgentqError } from "../errors.ts";
import type { Repository } from "../git/repository.ts";
import { listWorktrees } from "../git/worktree.ts";
import { emptyWorktree } from "../git/worktree-empty.ts";
import { freeRoomForLock, takeWorktreeLock } from "../git/worktree-lock.ts";
import { errnoOf } from "../platform/durable.ts";

/** Too little to record a result in. */
const LEAST = { bytes: 1 << 20, inodes: 32 };

export const worktreesOf = ({ commonDir }: Repository): string =>
  join(commonDir, "agentq", "worktrees");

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

/** Does `work` once more where it failed for lack of space, and a worktree that nobody uses had files. */
export async function withRoom<T>(
  repository: Repository,
  work: () => Promise<T>,
  warn?: (text: string) => void,
): Promise<T> {
  try {
    return await work();
  } catch (error) {
    const errno = isAgentqError(error) ? error.details?.errno : errnoOf(error);
    if (errno !== "ENOSPC" && errno !== "EDQUOT") throw error;
    let freed: string[];
    try {
      freed = listWorktrees(repository, worktreesOf(repository)).filter(emptyIfFree);
    } catch {
      throw error;
    }
    if (freed.length === 0) throw error;
    for (const path of freed) warn?.(emptied(path));
    return await work();
  }
}

function emptyIfFree(path: string): boolean {
  freeRoomForLock(dirname(path), basename(path));
  const lock = takeWorktreeLock(dirname(path), basename(path));
  if (lock === null) return false;
  try {
    return emptyWorktree(path);
  } finally {
    lock.release();
  }
}

/**
 * Only an index that we wrote proves what a worktree's files hold. Git's says that a file would be *added* as that
 * blob, after filters and line-end settings of the command's choosing (`git lfs pull`).
 *
 * Even `git status` replaces the index, so ours is kept under a second name, which saves reading every file after it.
 */
import fs from "node:fs";
import { join } from "node:path";

const KEPT = "agentq.index";

function stampOf(path: string): string | undefined {
  const stat = fs.lstatSync(path, { bigint: true, throwIfNoEntry: false });
  return stat && `${stat.ino}:${stat.size}:${stat.mtimeNs}`;
}

/** Keeps the index that was just written, and gives the stamp by which it is known again. */
export function keepIndex(gitDir: string): string | undefined {
  try {
    fs.rmSync(join(gitDir, KEPT), { force: true });
    fs.linkSync(join(gitDir, "index"), join(gitDir, KEPT));
  } catch {
    // Without hard links, a replaced index costs one reading of the files.
  }
  return stampOf(join(gitDir, "index"));
}

/** Puts the index with that stamp back; false when it is lost. */
export function restoreIndex(gitDir: string, stamp: string | undefined): boolean {
  if (stamp === undefined) return false;
  if (stampOf(join(gitDir, "index")) === stamp) return true;
  if (stampOf(join(gitDir, KEPT)) !== stamp) return false;
  fs.renameSync(join(gitDir, KEPT), join(gitDir, "index"));
  return true;
}

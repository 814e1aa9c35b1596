/** Plans the changes that start a merge in a work tree, and finds what blocks them. Writes nothing. */
import { compareFile, type FileComparison } from "../worktree/file-compare.ts";
import type { IndexEntry } from "../index/index-format.ts";
import type { SparseMatcher } from "../paths/sparse.ts";
import { isGitlinkMode } from "../objects/tree.ts";
import type { TreeLeaf } from "../index/tree-leaves.ts";
import { spellingsOn } from "../worktree/spelling.ts";
import type { WorkTree } from "../worktree/work-tree.ts";

/** An unmerged index entry; merge/types.ts has the same shape. */
export interface UnmergedEntry {
  readonly path: string;
  readonly stage: 1 | 2 | 3;
  readonly mode: number;
  readonly oid: string;
}

/** One path whose file changes. */
export interface FileChange {
  readonly path: string;
  /** The current index entry, which the file matches; null if the path is new. */
  readonly before: IndexEntry | null;
  /** What the merge leaves there; null for no file. */
  readonly after: TreeLeaf | null;
}

export interface MergePlan {
  readonly changes: readonly FileChange[];
  /** Paths outside the sparse checkout that change, where no file is written and none is left. */
  readonly outside: ReadonlySet<string>;
}

/**
 * @param old the index's entries, all of stage 0 and equal to HEAD's tree
 * @param merged the leaves of the merged tree
 */
export function planMerge(
  old: readonly IndexEntry[],
  merged: readonly TreeLeaf[],
  stages: readonly Pick<UnmergedEntry, "path">[],
  belongs: SparseMatcher | null,
): MergePlan {
  const unmerged = new Set(stages.map(({ path }) => path));
  const changes: FileChange[] = [];
  const outside = new Set<string>();
  const strays = (before: IndexEntry | null, path: string) =>
    before !== null && belongs !== null && !isGitlinkMode(before.mode) && !unmerged.has(path) &&
    !before.skipWorktree && !belongs(path);
  const add = (path: string, before: IndexEntry | null, after: TreeLeaf | null) => {
    // Like git, write a conflicted file even outside the sparse checkout. Without a sparse checkout, skip-worktree was
    // set by the user, and git writes such a file too.
    const skipped = !unmerged.has(path) && belongs !== null &&
      (before === null ? !belongs(path) : before.skipWorktree);
    if (skipped) outside.add(path);
    else if (after !== null && strays(before, path)) {
      // Like git, remove a file that exists outside the sparse checkout, and keep only its index entry.
      outside.add(path);
      changes.push({ path, before, after: null });
    } else changes.push({ path, before, after });
  };
  let i = 0;
  let j = 0;
  while (i < old.length || j < merged.length) {
    const before = old[i];
    const after = merged[j];
    if (after === undefined || (before !== undefined && before.path < after.path)) {
      add(before!.path, before!, null);
      i++;
    } else if (before === undefined || after.path < before.path) {
      add(after.path, null, after);
      j++;
    } else {
      const same = before.oid === after.oid && before.mode === after.mode;
      // An unmerged path outside the sparse checkout needs a file, so that the user can resolve it.
      const moves = before.skipWorktree ? unmerged.has(before.path) : strays(before, before.path);
      if (!same || moves) {
        add(before.path, before, after);
      }
      i++;
      j++;
    }
  }
  return { changes, outside };
}

/** Paths whose content would be lost: changed since HEAD (whatever the index claims), or untracked. */
export function findLosses(
  context: FileComparison,
  changes: readonly FileChange[],
): { path: string; untracked: boolean }[] {
  const { files } = context;
  const onDisk = spellingsOn(files);
  /** Tests for the files of these changes under any spelling. It lists directories only once it is needed. */
  function among(some: readonly FileChange[]): (path: string) => boolean {
    let paths: Set<string> | undefined;
    return (path) => (paths ??= new Set(some.map(({ path }) => onDisk(path)))).has(onDisk(path));
  }
  const going = among(changes.filter(({ before }) => before !== null));
  const removed = among(changes.filter(({ before, after }) => before !== null && after === null));
  const losses: { path: string; untracked: boolean }[] = [];
  for (const { path, before, after } of changes) {
    if (before !== null) {
      const absent = files.lstat(path) === null;
      const unchanged = absent
        ? before.skipWorktree
        : isGitlinkMode(before.mode) || compareFile(context, before).state === "same";
      if (!unchanged) losses.push({ path, untracked: false });
      // Refuse to replace a checked-out submodule with a file, before even its empty directories are removed.
      const replaced = isGitlinkMode(before.mode) && after !== null && !isGitlinkMode(after.mode);
      if (replaced && untrackedBelow(files, path, going, false) !== null) {
        losses.push({ path, untracked: true });
      }
    } else if (after !== null) {
      const obstacle = files.obstacle(path);
      if (obstacle === null || (obstacle.path !== path && going(obstacle.path))) continue;
      // After a rename that changes only case, the file in the way is the one that is removed first.
      if (!obstacle.stat.isDirectory() && removed(obstacle.path)) continue;
      const kept = obstacle.stat.isDirectory() && obstacle.path === path
        ? untrackedBelow(files, path, going, isGitlinkMode(after.mode))
        : obstacle.path;
      if (kept !== null) losses.push({ path: kept, untracked: true });
    }
  }
  return losses;
}

/** Finds a file below `directory` that the merge does not remove, and that stops a file from replacing it. */
function untrackedBelow(
  files: WorkTree,
  directory: string,
  going: (path: string) => boolean,
  gitlink: boolean,
): string | null {
  if (gitlink) return null;
  for (const { name, isDirectory } of files.list(directory)) {
    const path = `${directory}/${name}`;
    if (going(path)) continue;
    const found = isDirectory ? untrackedBelow(files, path, going, false) : path;
    if (found !== null) return found;
  }
  return null;
}

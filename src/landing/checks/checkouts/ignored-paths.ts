/** The paths of a work tree that a clean checkout lacks because git ignores them. */
import { dirname, join } from "node:path";
import { readSparseIndex } from "../../../git/index/index-file.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import { repositoryIgnores, workTreeFiles } from "../../../git/worktree/work-tree-settings.ts";
import { withFolders } from "../../../git/worktree/work-tree.ts";
import { byteString } from "../../../platform/fs/path-bytes.ts";

export type IsIgnored = (path: string, isDirectory?: boolean) => boolean;

/** The files of the index, and the folders above them, as byte strings. */
export function trackedPaths({ gitDir, objects }: Repository): Set<string> {
  return withFolders(readSparseIndex(join(gitDir, "index"), objects.format).entries);
}

/** Tells whether a path would be left out of a commit. */
export function ignoredPaths(
  repository: Repository,
  top: string,
  tracked: ReadonlySet<string> = trackedPaths(repository),
): IsIgnored {
  const rules = repositoryIgnores(repository, workTreeFiles(top, ".gitignore"));
  const matches = (path: string, isDirectory: boolean): boolean =>
    path !== "." && (matches(dirname(path), true) || rules.ignores(path, isDirectory));
  return (path, isDirectory = false) =>
    !tracked.has(byteString(path)) && matches(byteString(path), isDirectory);
}

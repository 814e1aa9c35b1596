/** Finds the untracked files that `git add -A` would add. */
import { isAgentqError } from "../../errors.ts";
import type { TreeLeaf } from "../index/tree-leaves.ts";
import { isGitlinkMode } from "../objects/tree.ts";
import { pathFromBytes } from "../paths/quote.ts";
import { enterRepository } from "../repository/discovery.ts";
import { type Head, openRepository, type Repository } from "../repository/repository.ts";
import { isDenied } from "./unreadable.ts";
import { type Listed, parentOf, type WorkTree } from "./work-tree.ts";
import { repositoryIgnores, workTreeFiles } from "./work-tree-settings.ts";

/**
 * Lists the paths (byte strings) that are neither tracked nor ignored, in no particular order. A nested repository is
 * listed as its directory.
 * @param allExist every entry is known to be on disk, so a directory with that many files has no others
 * @param onDenied receives each directory that may not be listed
 */
export function untrackedPaths(
  repository: Repository,
  files: WorkTree,
  entries: readonly TreeLeaf[],
  allExist = false,
  onDenied?: (directory: string) => void,
): string[] {
  const ignoreCase = repository.config.getBoolean("core.ignoreCase") ?? false;
  const fold = (path: string): string =>
    ignoreCase ? path.replace(/[A-Z]/g, (letter) => letter.toLowerCase()) : path;
  /** The directories that hold tracked files: their spelling in the index, and their own entries. */
  const directories = new Map<string, { path: string; leaves: TreeLeaf[] }>();
  const directoryAt = (path: string) => {
    let directory = directories.get(fold(path));
    if (directory === undefined) {
      directories.set(fold(path), directory = { path, leaves: [] });
      if (path !== "") directoryAt(parentOf(path));
    }
    return directory;
  };
  let last = directoryAt("");
  for (const leaf of entries) {
    const { path } = leaf;
    const slash = path.lastIndexOf("/");
    if (slash !== last.path.length || !path.startsWith(last.path)) {
      last = directoryAt(parentOf(path));
    }
    last.leaves.push(leaf);
  }
  const ignores = repositoryIgnores(repository, workTreeFiles(files.root, ".gitignore"));
  const found: string[] = [];
  const pending = [""];
  for (let directory = pending.pop(); directory !== undefined; directory = pending.pop()) {
    const prefix = directory === "" ? "" : `${directory}/`;
    let leaves = directories.get(fold(directory))?.leaves ?? [];
    let listed: readonly Listed[];
    try {
      listed = files.list(directory);
    } catch (error) {
      if (directory === "" || !isDenied(error)) throw error;
      onDenied?.(directory);
      continue;
    }
    if (allExist && !ignoreCase) {
      const subdirectories = listed.filter(({ isDirectory }) => isDirectory);
      const gitlinks = leaves.filter(({ mode }) => isGitlinkMode(mode));
      if (listed.length - subdirectories.length === leaves.length - gitlinks.length) {
        [listed, leaves] = [subdirectories, gitlinks];
      }
    }
    const tracked = new Map(
      leaves.map(({ path, mode }) => [fold(path.slice(prefix.length)), mode]),
    );
    for (const { name, isDirectory } of listed) {
      const mode = tracked.get(fold(name));
      if (mode !== undefined && (!isDirectory || isGitlinkMode(mode))) continue;
      const path = prefix + name;
      if (fold(name) === ".git" || ignores.ignores(path, isDirectory)) continue;
      if (!isDirectory) {
        const stat = files.glance(path);
        if (stat?.isFile() || stat?.isSymbolicLink()) found.push(path);
      } else if (directories.has(fold(path))) pending.push(directories.get(fold(path))!.path);
      else if (nestedHead(files, path) !== null) found.push(path);
      else pending.push(path);
    }
  }
  return found;
}

/** HEAD of the repository whose work tree is the directory `path`, or null if it is an ordinary directory. */
export function nestedHead(files: WorkTree, path: string): Head | null {
  if (files.glance(`${path}/.git`) === null) return null;
  try {
    const directory = `${files.root}/${pathFromBytes(path)}`;
    const { found } = enterRepository(`${directory}/.git`);
    return found && openRepository(directory, { found }).head();
  } catch (error) {
    if (isAgentqError(error, "not-a-repository")) return null;
    throw error;
  }
}

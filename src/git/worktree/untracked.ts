/** Finds the untracked files that `git add -A` would add. */
import type { TreeLeaf } from "../index/tree-leaves.ts";
import { isGitlinkMode } from "../objects/tree.ts";
import type { IgnoreFiles } from "../paths/ignore.ts";
import { pathFromBytes } from "../paths/quote.ts";
import { enterRepository } from "../repository/discovery.ts";
import { type Head, openRepository, type Repository } from "../repository/repository.ts";
import { childOf, foldingOf, nameOf, precomposed, spellingsOn } from "./spelling.ts";
import { isDenied } from "./unreadable.ts";
import { type Listed, parentOf, type WorkTree } from "./work-tree.ts";
import { repositoryIgnores, workTreeFiles } from "./work-tree-settings.ts";
import { orElse } from "../../errors.ts";

export type Tracked = Pick<TreeLeaf, "path" | "mode">;

/**
 * Lists the paths (byte strings) that are neither tracked nor ignored, in no particular order. A nested repository is
 * listed as its directory. Unlike in git, so is a linked worktree whose repository cannot be found.
 * @param allExist every entry is known to be on disk, so a directory with that many files has no others
 * @param onDenied receives each directory that may not be listed
 */
export function untrackedPaths(
  repository: Repository,
  files: WorkTree,
  entries: readonly Tracked[],
  allExist = false,
  onDenied?: (directory: string) => void,
  ignoreFiles: IgnoreFiles = workTreeFiles(files.root, ".gitignore"),
): string[] {
  const { config } = repository;
  const folding = foldingOf(files.root, config);
  const onDisk = folding === null ? (path: string) => path : spellingsOn(files);
  /** The directories that hold tracked files, by their spelling on disk: that in the index, and their own entries. */
  const directories = new Map<string, { path: string; leaves: Tracked[] }>();
  const directoryAt = (path: string) => {
    let directory = directories.get(onDisk(path));
    if (directory === undefined) {
      directories.set(onDisk(path), directory = { path, leaves: [] });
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
  const ignores = repositoryIgnores(repository, ignoreFiles);
  const found: string[] = [];
  const pending = [""];
  for (let directory = pending.pop(); directory !== undefined; directory = pending.pop()) {
    let leaves = directories.get(onDisk(directory))?.leaves ?? [];
    let listed: readonly Listed[];
    try {
      listed = files.list(directory);
    } catch (error) {
      if (directory === "" || !isDenied(error)) throw error;
      onDenied?.(directory);
      continue;
    }
    if (allExist && folding === null) {
      const subdirectories = listed.filter(({ isDirectory }) => isDirectory);
      const gitlinks = leaves.filter(({ mode }) => isGitlinkMode(mode));
      if (listed.length - subdirectories.length === leaves.length - gitlinks.length) {
        [listed, leaves] = [subdirectories, gitlinks];
      }
    }
    const tracked = new Map(
      leaves.map(({ path, mode }) => [nameOf(onDisk(path)), mode]),
    );
    for (const { name, isDirectory } of listed) {
      const mode = tracked.get(name);
      if (mode !== undefined && (!isDirectory || isGitlinkMode(mode))) continue;
      if ((folding?.ignoresCase ? name.toLowerCase() : name) === ".git") continue;
      const listedPath = childOf(directory, name);
      const known = isDirectory ? directories.get(onDisk(listedPath)) : undefined;
      const path = known?.path ??
        childOf(directory, nameOf(precomposed(files, config, listedPath, onDisk)));
      if (ignores.ignores(path, isDirectory)) continue;
      if (!isDirectory) {
        const stat = files.glance(path);
        if (stat?.isFile() || stat?.isSymbolicLink()) found.push(path);
      } else if (known) pending.push(path);
      else if (nestedHead(files, path) !== null || isLinkedWorktree(files, path)) found.push(path);
      else pending.push(path);
    }
  }
  return found;
}

/**
 * Whether the directory's `.git` file names the git directory of a linked worktree, which need not exist. A worktree
 * that was made in a container names a path of that container.
 */
export function isLinkedWorktree(files: WorkTree, path: string): boolean {
  const dotGit = `${path}/.git`;
  if (!files.glance(dotGit)?.isFile()) return false;
  try {
    return /^gitdir: .*\/worktrees\/[^/]+$/.test(files.readFile(dotGit).toString("latin1"));
  } catch (error) {
    if (isDenied(error)) return false;
    throw error;
  }
}

/** HEAD of the repository whose work tree is the directory `path`, or null if it is an ordinary directory. */
export function nestedHead(files: WorkTree, path: string): Head | null {
  if (files.glance(`${path}/.git`) === null) return null;
  return orElse(null, () => {
    const directory = `${files.root}/${pathFromBytes(path)}`;
    const { found } = enterRepository(`${directory}/.git`);
    return found && openRepository(directory, { found }).head();
  }, "not-a-repository");
}

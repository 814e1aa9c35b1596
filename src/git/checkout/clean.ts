/**
 * Removes the untracked files that the last command left in a work tree, like `git clean -ffd`.
 *
 * By default ignored files stay, because a persistent worktree exists to keep build caches. All others are removed, so
 * that one candidate's leftovers cannot make the next pass or fail. Unlike git, this removes a whole
 * directory once it has no tracked file: Python treats a directory with only `__pycache__` as a package.
 */
import { isAgentqError } from "../../errors.ts";
import type { IgnoreLookup } from "../paths/ignore.ts";
import type { WorkTree } from "../worktree/work-tree.ts";

/** Whether an untracked path stays whole. If a directory does not, the rule is asked about its contents. */
export type KeepRule = (
  entry: {
    readonly path: string;
    readonly isDirectory: boolean;
    readonly isIgnored: boolean;
    readonly isSubmodule?: boolean;
  },
  files: WorkTree,
) => boolean;

export interface CleanPlan {
  readonly files: WorkTree;
  readonly ignores: IgnoreLookup;
  readonly keepsIgnored: boolean;
  /** Default: all ignored paths stay. */
  readonly keeps?: KeepRule | undefined;
  /** Called for each ignored path that is kept. */
  readonly onKept: () => void;
  /** Directories from which this checkout removed tracked files. */
  readonly shrunk: ReadonlySet<string>;
  /** Paths that the new tree has, and all directories above them. */
  readonly wanted: ReadonlySet<string>;
  readonly wantedDirectories: ReadonlySet<string>;
  /** Submodule directories, which are emptied. */
  readonly gitlinks: ReadonlySet<string>;
  /** Paths outside the sparse checkout. They are removed even if they are ignored. */
  readonly outside: ReadonlySet<string>;
  /** Whether a name at the root is the worktree's `.git` file, in any spelling that the file system accepts. */
  readonly isRepositoryLink: (name: string) => boolean;
}

/**
 * Removes untracked files. Yields each path after removing it, and null periodically so that the caller can pause.
 * @param directory one that stays, because something tracked is in it
 */
export function* removeDebris(plan: CleanPlan, directory = ""): Generator<string | null, void> {
  const { files, wanted, wantedDirectories, gitlinks } = plan;
  yield null;
  for (const { name, isDirectory } of files.list(directory)) {
    if (directory === "" && plan.isRepositoryLink(name)) continue;
    const path = directory === "" ? name : `${directory}/${name}`;
    if (gitlinks.has(path)) {
      if (isDirectory && files.list(path).length === 0) continue;
      if (plan.keeps?.({ path, isDirectory, isIgnored: false, isSubmodule: true }, files)) continue;
      files.remove(path);
      yield path;
    } else if (wanted.has(path)) continue;
    else if (wantedDirectories.has(path)) {
      if (isDirectory) {
        // Every untracked path in an ignored directory is ignored, regardless of other rules.
        const ignores = plan.ignores.ignores(path, true)
          ? { ...plan.ignores, ignores: () => true }
          : plan.ignores;
        yield* removeDebris({ ...plan, ignores }, path);
      } else {
        files.remove(path);
        yield path;
      }
    } else if (isDirectory && plan.shrunk.has(path)) {
      yield* cleanUntracked({ ...plan, keepsIgnored: false }, path, true);
    } else yield* cleanUntracked(plan, path, isDirectory);
  }
}

/** Removes an untracked path except for what the plan keeps. */
function* cleanUntracked(
  plan: CleanPlan,
  path: string,
  isDirectory: boolean,
): Generator<string | null, void> {
  const { files, ignores, outside } = plan;
  if (plan.keepsIgnored && !outside.has(path)) {
    const isIgnored = ignores.ignores(path, isDirectory);
    if (plan.keeps?.({ path, isDirectory, isIgnored }, files) ?? isIgnored) return plan.onKept();
    if (isIgnored && isDirectory) {
      if (isMountPoint(files, path)) return plan.onKept();
      plan = { ...plan, ignores: { ignores: () => true } };
    }
  }
  if (isDirectory) {
    if (files.removeIfEmpty(path)) return;
    const below = files.list(path);
    // A directory with a `.git` is a nested repository, and is removed whole without applying ignore rules.
    if (!below.some(({ name }) => name === ".git")) {
      yield null;
      for (const { name, isDirectory } of below) {
        yield* cleanUntracked(plan, `${path}/${name}`, isDirectory);
      }
      files.pruneEmpty(path);
      return;
    }
  }
  files.remove(path);
  yield path;
}

/** Only an attempt to remove it reveals a bind mount, so an ordinary empty directory is gone afterwards. */
function isMountPoint(files: WorkTree, directory: string): boolean {
  try {
    files.removeIfEmpty(directory);
    return false;
  } catch (error) {
    if (isAgentqError(error) && error.details?.errno === "EBUSY") return true;
    throw error;
  }
}

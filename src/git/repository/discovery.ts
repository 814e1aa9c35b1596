/**
 * Finds a repository as git does, by searching upward from a directory. At each level it looks for a `.git` directory
 * or a `.git` file (linked worktree, submodule), and then tests whether the directory itself is a git directory.
 */
import { lstatSync, realpathSync, type Stats, statSync } from "node:fs";
import { basename, dirname, isAbsolute, join, resolve } from "node:path";
import { AgentqError, type AgentqErrorOptions } from "../../errors.ts";
import { readText, realPathOrNull } from "../files.ts";
import type { Env } from "../config/config-sources.ts";

/** The directories of a repository, before its configuration is read. */
export interface Discovered {
  readonly gitDir: string;
  readonly commonDir: string;
  /** The directory that contains `.git`, or null if the git directory was found without one. */
  readonly dotGitParent: string | null;
  /** The value of GIT_WORK_TREE, if the repository was selected with GIT_DIR. */
  readonly workTree?: string;
}

const unusable = (path: string, message: string, options?: AgentqErrorOptions): AgentqError =>
  new AgentqError("not-a-repository", message, { ...options, details: { path } });

/** Stats `path`, following links. Returns undefined if it does not exist, including when a parent is a file. */
function statOf(path: string): Stats | undefined {
  try {
    return statSync(path, { throwIfNoEntry: false });
  } catch (error) {
    // Deno and Bun throw these errors in cases where Node returns undefined.
    if (["ENOTDIR", "ENOENT"].includes((error as { code?: string }).code ?? "")) return undefined;
    throw error;
  }
}

function isDirectory(path: string): boolean {
  return statOf(path)?.isDirectory() ?? false;
}

/** The common directory that `commondir` names, or the git directory itself. */
function commonDirOf(gitDir: string, env: Env): string {
  if (env.GIT_COMMON_DIR) return resolve(env.GIT_COMMON_DIR);
  const common = readText(join(gitDir, "commondir"))?.replace(/\r?\n+$/, "");
  return common ? resolve(gitDir, common) : gitDir;
}

/** Returns the common directory if `path` is a git directory (it has HEAD, objects and refs), and otherwise null. */
function gitDirectory(path: string, env: Env): string | null {
  if (!isDirectory(path)) return null;
  // HEAD may be a symbolic link to a branch that does not exist yet, so it is not followed.
  if (!lstatSync(join(path, "HEAD"), { throwIfNoEntry: false })) return null;
  const common = commonDirOf(path, env);
  const objects = env.GIT_OBJECT_DIRECTORY ?? join(common, "objects");
  return isDirectory(objects) && isDirectory(join(common, "refs")) ? common : null;
}

/** Git's size limit for a `.git` file, in bytes. */
const MAX_GIT_FILE = 1 << 20;

/** Returns the path in a `.git` file. @throws `not-a-repository` if the file is malformed */
function followGitFile(path: string): string {
  const large = (statOf(path)?.size ?? 0) > MAX_GIT_FILE;
  const match = large ? null : /^gitdir: (.*?)[\r\n]*$/s.exec(readText(path) ?? "");
  if (!match?.[1]) {
    throw unusable(
      path,
      `${path} is ${large ? "too large to be a gitdir file" : "not a gitdir file"}.`,
    );
  }
  return resolve(dirname(path), match[1]);
}

/** Returns the repository that a `.git` file points to. As in git, chains are rejected. @throws `not-a-repository` */
function behindGitFile(path: string, env: Env): { gitDir: string; commonDir: string } {
  const gitDir = followGitFile(path);
  const commonDir = gitDirectory(gitDir, env);
  if (commonDir !== null) return { gitDir, commonDir };
  throw new AgentqError(
    "not-a-repository",
    `${path} points to ${gitDir}, which is not a git repository.`,
    {
      hint: hintForMissing(gitDir, env),
      details: { path, gitDir },
    },
  );
}

/** What to do if the git directory of a linked worktree or a submodule is not there. */
function hintForMissing(gitDir: string, env: Env): string {
  if (basename(dirname(gitDir)) !== "worktrees") {
    return "In a container, mount the repository that holds that directory too. " +
      "If this is a submodule and its repository moved, run git submodule update there.";
  }
  const commonDir = dirname(dirname(gitDir));
  if (gitDirectory(commonDir, env) !== null) {
    return `${commonDir} no longer lists this worktree. Make a new one there with git worktree add, and copy your changes into it.`;
  }
  return `In a container, mount the repository too, so that it is at ${commonDir}. ` +
    "If the repository moved, run git worktree repair in its new place.";
}

function ceilings(env: Env): Set<string> {
  const paths = (env.GIT_CEILING_DIRECTORIES ?? "").split(":").filter(isAbsolute);
  return new Set(paths.map((path) => realPathOrNull(path) ?? path));
}

/**
 * @param start a directory in a worktree, in a git directory, or a bare repository
 * @param env honoured variables (GIT_DIR, GIT_WORK_TREE, GIT_COMMON_DIR, GIT_OBJECT_DIRECTORY,
 *   GIT_CEILING_DIRECTORIES); pass `{}` where a repository is named explicitly
 * @throws `not-a-repository`
 */
export function discoverRepository(start: string, env: Env = {}): Discovered {
  if (env.GIT_DIR) {
    let gitDir = resolve(start, env.GIT_DIR);
    if (statOf(gitDir)?.isFile()) gitDir = followGitFile(gitDir);
    const commonDir = gitDirectory(gitDir, env);
    if (commonDir === null) {
      const message = `GIT_DIR names ${gitDir}, which is not a git repository.`;
      throw unusable(gitDir, message, { hint: "Correct or unset GIT_DIR." });
    }
    return {
      gitDir,
      commonDir,
      dotGitParent: resolve(start),
      ...(env.GIT_WORK_TREE ? { workTree: resolve(start, env.GIT_WORK_TREE) } : {}),
    };
  }
  let directory: string;
  try {
    directory = realpathSync(start);
  } catch (cause) {
    throw unusable(start, `There is no directory ${start}.`, { cause });
  }
  if (!isDirectory(directory)) {
    const hint = "Name the directory that the clone is in.";
    throw unusable(start, `${start} is not a directory.`, { hint });
  }
  const stop = ceilings(env);
  for (let at = directory;;) {
    const dotGit = join(at, ".git");
    const stat = statOf(dotGit);
    if (stat?.isFile()) {
      const { gitDir, commonDir } = behindGitFile(dotGit, env);
      return { gitDir, commonDir, dotGitParent: at };
    }
    if (stat?.isDirectory()) {
      const commonDir = gitDirectory(dotGit, env);
      if (commonDir !== null) return { gitDir: dotGit, commonDir, dotGitParent: at };
    }
    const commonDir = gitDirectory(at, env);
    if (commonDir !== null) {
      return { gitDir: at, commonDir, dotGitParent: parentOfGitDir(at, commonDir) };
    }
    const up = dirname(at);
    if (up === at || stop.has(up)) break;
    at = up;
  }
  throw unusable(directory, `${directory} is not in a git repository.`);
}

/** The places where git looks for the repository that a path names, in its order. */
const SUFFIXES = ["/.git", "", ".git/.git", ".git"];

export interface Entered {
  /** The repository, or null if there is none. */
  readonly found: Discovered | null;
  /** The paths that were tried, in order. If a repository was found, it is the last one. */
  readonly looked: readonly string[];
}

/**
 * Finds the repository at a local URL's path, as git's upload-pack and receive-pack do. Parent directories are not
 * searched, and the first regular file found is treated as a work tree's `.git` file.
 * @throws `not-a-repository` if that file is malformed or does not point to a repository
 */
export function enterRepository(path: string): Entered {
  const looked: string[] = [];
  for (const suffix of SUFFIXES) {
    const at = resolve(path) + suffix;
    looked.push(at);
    const stat = statOf(at);
    if (stat?.isFile()) {
      const { gitDir: pointed, commonDir: common } = behindGitFile(at, {});
      const gitDir = realpathSync(pointed);
      const commonDir = common === pointed ? gitDir : common;
      const dotGitParent = parentOfGitDir(gitDir, commonDir) ??
        (basename(at) === ".git" ? dirname(realpathSync(at)) : null);
      return { found: { gitDir, commonDir, dotGitParent }, looked };
    }
    if (!stat?.isDirectory()) continue;
    const gitDir = realpathSync(at);
    const commonDir = gitDirectory(gitDir, {});
    if (commonDir === null) continue;
    return {
      found: { gitDir, commonDir, dotGitParent: parentOfGitDir(gitDir, commonDir) },
      looked,
    };
  }
  return { found: null, looked };
}

/** Finds the work tree of a git directory: the parent of `.git`, or the one in a linked worktree's `gitdir` file. */
function parentOfGitDir(gitDir: string, commonDir: string): string | null {
  if (gitDir !== commonDir) {
    const pointer = readText(join(gitDir, "gitdir"))?.trim();
    return pointer ? dirname(resolve(gitDir, pointer)) : null;
  }
  return basename(gitDir) === ".git" ? dirname(gitDir) : null;
}

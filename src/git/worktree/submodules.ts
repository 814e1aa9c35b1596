/** Looks at the folders of a work tree's submodules. */
import { isAgentqError } from "../../errors.ts";
import { parseConfig } from "../config/config-file.ts";
import { byteString } from "../../platform/fs/path-bytes.ts";
import type { Repository } from "../repository/repository.ts";
import { isDenied } from "./unreadable.ts";
import { parentOf, type WorkTree } from "./work-tree.ts";
import { repositoryIgnores, workTreeFiles } from "./work-tree-settings.ts";

/** The files in the folder of a submodule that is not checked out. Git neither shows nor adds them. */
export function filesInFolder(files: WorkTree, folder: string): string[] {
  if (!files.isDirectory(folder)) return [];
  try {
    return files.list(folder).filter(({ name }) => name !== ".git").flatMap((
      { name, isDirectory },
    ) => isDirectory ? filesInFolder(files, `${folder}/${name}`) : `${folder}/${name}`);
  } catch (error) {
    if (isDenied(error)) return [];
    throw error;
  }
}

/**
 * Returns a test of whether the repository's rules ignore a file below a submodule's folder. The folder itself is tracked.
 * @param tracked the submodule's files, as paths of this repository. A rule that ignores one of them describes
 *   source there, and not build output, so it does not apply. But a tracked `tools/build/` says nothing about a
 *   `build/` at the submodule's top, where builds write.
 */
export function ignoresInFolder(
  repository: Repository,
  files: WorkTree,
  folder: string,
  tracked: readonly string[] = [],
): (path: string) => boolean {
  const readRules = () => repositoryIgnores(repository, workTreeFiles(files.root, ".gitignore"));
  const [rules, topRules] = [readRules(), readRules()];
  const isAtTop = (path: string): boolean => parentOf(path) === folder;
  function isIgnored(path: string, isDirectory: boolean): boolean {
    if (path === folder) return false;
    return isIgnored(path.slice(0, path.lastIndexOf("/")), true) ||
      (isAtTop(path) ? topRules : rules).ignores(path, isDirectory);
  }
  const seen = new Set([folder]);
  for (const path of tracked) {
    for (let up = path; !seen.has(up); up = parentOf(up)) {
      seen.add(up);
      rules.dropRulesAgainst(up, up !== path);
      if (up === path || isAtTop(up)) topRules.dropRulesAgainst(up, up !== path);
    }
  }
  return (path) => isIgnored(path, false);
}

/** What `git status` is told to overlook in a submodule: `none`, `untracked`, `dirty` or `all`. */
export function ignoreSetting(repository: Repository, files: WorkTree, path: string): string {
  return ownIgnoreSetting(repository, files, path) ??
    repository.config.get("diff.ignoreSubmodules") ?? "none";
}

/** The value of `submodule.NAME.ignore`. Unlike `diff.ignoreSubmodules`, it also applies to `git add`. */
export function ownIgnoreSetting(
  { config }: Repository,
  files: WorkTree,
  path: string,
): string | null {
  const declared = readGitmodules(files);
  const key = pathKey(declared, path)?.replace(/path$/, "ignore");
  if (key === undefined) return null;
  return config.get(key) ?? declared.findLast((entry) => entry.key === key)?.value ?? null;
}

/** Whether `.gitmodules` lists the path. */
export const isDeclared = (files: WorkTree, path: string): boolean =>
  pathKey(readGitmodules(files), path) !== undefined;

function pathKey(declared: ReturnType<typeof parseConfig>, path: string): string | undefined {
  return declared.find(({ key, value }) =>
    /^submodule\..+\.path$/.test(key) && byteString(value ?? "") === path
  )?.key;
}

function readGitmodules(files: WorkTree): ReturnType<typeof parseConfig> {
  if (!files.glance(".gitmodules")?.isFile()) return [];
  try {
    return parseConfig(files.readFile(".gitmodules").toString(), ".gitmodules");
  } catch (error) {
    // It may have conflict markers.
    if (isAgentqError(error)) return [];
    throw error;
  }
}

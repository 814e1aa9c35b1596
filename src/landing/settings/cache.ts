/** Decides which untracked paths of a checkout survive between runs. */
import { basename } from "node:path";
import type { KeepRule } from "../../git/checkout/clean.ts";
import type { WorkTree } from "../../git/worktree/work-tree.ts";

import { literalPrefix, pathMatcher, withoutBraces } from "./path-patterns.ts";
import type { Check } from "./types.ts";

/** What a run of the check finds of earlier ones. Without a setup, nothing says whether an installation fits the commit. */
export function keptFor(check: Pick<Check, "setup" | "cache"> | undefined): KeepRule {
  const isCache = cacheRule(check?.cache);
  if (check?.setup || check?.cache) return isCache;
  return (entry, files) =>
    entry.isDirectory && isCache(entry, files) && isCargoTarget(files, entry.path);
}

/** Cargo compares each of its builds there with the sources. A project may give the folder another name. */
const isCargoTarget = (files: WorkTree, path: string): boolean =>
  basename(path) === "target" || files.glance(`${path}/.rustc_info.json`) !== null;

/** @param cache the setting of that name; undefined for the folders in which tools usually keep packages and builds */
export function cacheRule(cache: readonly string[] | undefined): KeepRule {
  const matches = pathMatcher(cache ?? ["node_modules"]);
  const exceptions = withoutBraces(cache ?? []).filter((pattern) => pattern.startsWith("!")).map(
    literalPrefix,
  );
  // A declared cache need not be ignored.
  const isDeclared = cache !== undefined;
  return ({ path, isDirectory, isIgnored, isSubmodule }, files) => {
    // Its repository does not outlive a run, and the next commit may want other content.
    if (isSubmodule) return false;
    if (!isDirectory) return (isDeclared || isIgnored) && matches(path);
    const folder = `${path}/`;
    const isCache = matches(path, true) ||
      !isDeclared && files.glance(`${folder}CACHEDIR.TAG`) !== null;
    return isCache && (isDeclared || isIgnored || ignoresItself(files, path)) &&
      !exceptions.some((prefix) => prefix.startsWith(folder) || folder.startsWith(prefix));
  };
}

/** Tools such as uv and husky put a `.gitignore` with `*` into the folders that they create. */
function ignoresItself(files: WorkTree, folder: string): boolean {
  const path = `${folder}/.gitignore`;
  const stat = files.glance(path);
  return stat !== null && stat.isFile() && stat.size < 1024 &&
    /^\*$/m.test(files.readFile(path).toString());
}

/** Decides which untracked paths of a checkout survive between runs. */
import type { KeepRule } from "../../git/checkout/clean.ts";
import type { WorkTree } from "../../git/worktree/work-tree.ts";
import { byteString } from "../../platform/fs/path-bytes.ts";
import { pathMatcher } from "./path-patterns.ts";

/** @param cache the setting of that name; undefined for the default */
export function cacheRule(cache: readonly string[] | undefined): KeepRule {
  const matches = pathMatcher(cache ?? ["node_modules"]);
  const exceptions = (cache ?? []).filter((pattern) => pattern.startsWith("!")).map(literalPrefix);
  return ({ path, isDirectory, isIgnored }, files) => {
    if (!isDirectory) return isIgnored && matches(path);
    const folder = `${path}/`;
    const isCache = matches(path, true) ||
      cache === undefined && files.glance(`${folder}CACHEDIR.TAG`) !== null;
    return isCache && (isIgnored || ignoresItself(files, path)) &&
      !exceptions.some((prefix) => prefix.startsWith(folder) || folder.startsWith(prefix));
  };
}

/** What every path that a negated pattern matches begins with. */
function literalPrefix(pattern: string): string {
  const isAnchored = /\/./.test(pattern);
  return isAnchored ? byteString(pattern.replace(/^!\/?|[*?[\\ ].*/g, "")) : "";
}

/** Tools such as uv and husky put a `.gitignore` with `*` into the folders that they create. */
function ignoresItself(files: WorkTree, folder: string): boolean {
  const path = `${folder}/.gitignore`;
  const stat = files.glance(path);
  return stat !== null && stat.isFile() && stat.size < 1024 &&
    /^\*$/m.test(files.readFile(path).toString());
}

/** Finds out whether a merge or a rebase has committed more than the resolution of its conflicts. */

import { asBuffer } from "../../../git/objects/oid.ts";
import { type Oid } from "../../../git/types.ts";
import { isRegular } from "../../../merge/entry.ts";
import { type TreeMerge } from "../../../merge/merge-trees.ts";
import { type Overlay } from "../../../merge/overlay.ts";
import { treePaths } from "../../../merge/tree-paths.ts";
import { type MergeOptions } from "../../../merge/types.ts";

const CONFLICT = /^<{7}[^]*?^>{7}.*\n?/gm;

/**
 * The paths in which `tree` has an edit of its own. Choosing among the lines of a conflict is not one.
 * @param merge makes the merge again
 */
export function editedPaths(
  objects: Overlay,
  tree: Oid,
  merge: (options: MergeOptions) => TreeMerge,
  options: MergeOptions,
): string[] {
  const paths = treePaths(objects);
  const differences = paths.differences(merge(options).tree, tree);
  if (differences.length === 0) return [];
  const byGit = merge({ ...options, resolveConflict: undefined });
  const textOf = (oid: Oid): string => asBuffer(objects.read(oid).data).toString("latin1");
  return differences.filter(({ path, right: resolved }) => {
    const marked = paths.at(byGit.tree, path);
    const sides = byGit.stages.filter((stage) => stage.path === path);
    if (sides.length === 0) return marked.oid !== resolved.oid || marked.mode !== resolved.mode;
    if (resolved.mode === 0) return sides.length === 3;
    if (sides.some(({ oid }) => oid === resolved.oid)) return false;
    return !isRegular(marked.mode) || !isRegular(resolved.mode) ||
      !onlyChooses(textOf(marked.oid), textOf(resolved.oid));
  }).map(({ path }) => path);
}

/** Whether `resolved` has no new line, and all those outside the conflicts in their order. */
function onlyChooses(marked: string, resolved: string): boolean {
  const known = new Set(marked.split("\n"));
  const missing = marked.replace(CONFLICT, "").split("\n").reverse();
  for (const line of resolved.split("\n")) {
    if (!known.has(line)) return false;
    if (line === missing.at(-1)) missing.pop();
  }
  return missing.length === 0;
}

/** Finds out whether a merge or a rebase has committed more than the resolution of its conflicts. */

import { asBuffer } from "../../../git/objects/oid.ts";
import { type Oid } from "../../../git/types.ts";
import { isRegular } from "../../../merge/entry.ts";
import { type TreeMerge } from "../../../merge/merge-trees.ts";
import { type Overlay } from "../../../merge/overlay.ts";
import { changesOnlyConflicts, hasOnlyLinesOf } from "../../../merge/resolved-text.ts";
import { treePaths } from "../../../merge/tree-paths.ts";
import { type MergeOptions } from "../../../merge/types.ts";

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
  return differences.filter(({ path, left: byName, right: resolved }) => {
    const marked = paths.at(byGit.tree, path);
    const sides = byGit.stages.filter((stage) => stage.path === path);
    if (sides.length === 0) return marked.oid !== resolved.oid || marked.mode !== resolved.mode;
    if (resolved.mode === 0) return sides.length === 3;
    if (sides.some(({ oid }) => oid === resolved.oid)) return false;
    if (![marked, byName, resolved].every(({ mode }) => isRegular(mode))) return true;
    const text = textOf(resolved.oid);
    // Git shows a line that both sides added only once, such as the closing brace of two new functions.
    const addsNoLine = [marked, byName].some(({ oid }) => hasOnlyLinesOf(textOf(oid), text));
    return !addsNoLine || !changesOnlyConflicts(textOf(marked.oid), text);
  }).map(({ path }) => path);
}

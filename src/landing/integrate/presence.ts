/** Finds out whether a tree has a change. It reads three trees and no history, so every kind of clone gets the same answer. */
import type { ObjectReader, Oid } from "../../git/types.ts";
import { mergeTrees } from "../../merge/merge-trees.ts";
import { overlay } from "../../merge/overlay.ts";
import { treePaths } from "../../merge/tree-paths.ts";

export interface Presence {
  /**
   * True if making the change again would not alter the tree, and false if undoing it would not. Null if later work has
   * edited the same lines, or has undone only a part.
   */
  readonly isPresent: boolean | null;
  /** The changed paths that are exactly as they were before the change. */
  readonly undonePaths: readonly string[];
}

export const UNKNOWN_PRESENCE: Presence = { isPresent: null, undonePaths: [] };

/**
 * The merges ignore attributes, because `merge=union` or a driver can make any change look present.
 * @throws `object-missing`
 */
export function presenceIn(
  objects: ObjectReader,
  tree: Oid,
  { from, to }: { readonly from: Oid; readonly to: Oid },
): Presence {
  if (from === to) return UNKNOWN_PRESENCE;
  const scratch = overlay(objects);
  function changesNothing(base: Oid, other: Oid): boolean {
    const merge = mergeTrees(scratch, base, tree, other);
    return merge.clean && merge.tree === tree;
  }
  if (changesNothing(from, to)) return { isPresent: true, undonePaths: [] };

  const changedIn = (other: Oid): string[] =>
    treePaths(scratch).differences(from, other).map(({ path }) => path);
  const stillChanged = new Set(changedIn(tree));
  return {
    isPresent: changesNothing(to, from) ? false : null,
    undonePaths: changedIn(to).filter((path) => !stillChanged.has(path)),
  };
}

/**
 * Decides which commits that follow a `git reset` count as amends. The reflog does not say whether a reset kept the
 * changes, so the new commit must have all the changes of the commits that it is said to amend.
 */
import type { CommitReader } from "../../../git/history/history.ts";
import type { Oid } from "../../../git/types.ts";
import { mergeTrees } from "../../../merge/merge-trees.ts";
import { overlay } from "../../../merge/overlay.ts";
import type { MergeOptions } from "../../../merge/types.ts";
import { parentsOf, summaryOf, treeBefore } from "./commits.ts";
import { newCommits } from "./landed.ts";
import { replacesOneCommit, type Rewrite } from "./reflog.ts";

export interface Recommit extends Rewrite {
  /** The removed commits that it squashes, oldest first. `old` is the last of them. */
  readonly squashed?: readonly Oid[];
}

/**
 * Returns the rewrites without the resets that do not count as amends. A squash of several commits counts only for
 * those that were removed from the branch.
 * @param isRemoved null if the branch has lost nothing
 */
export function withRecommits(
  objects: CommitReader,
  rewrites: readonly Rewrite[],
  isRemoved: ((commit: Oid) => boolean) | null,
  options: MergeOptions,
): Recommit[] {
  /** Whether `made` has all the changes of the commits from `first` to `last`, and its parent does not. */
  function keepsChanges(made: Oid, first: Oid, last: Oid): boolean {
    const [base, theirs] = [treeBefore(objects, first), summaryOf(objects, last).tree];
    function hasChanges(ours: Oid): boolean {
      const { clean, tree } = mergeTrees(overlay(objects), base, ours, theirs, options);
      return clean && tree === ours;
    }
    return hasChanges(summaryOf(objects, made).tree) && !hasChanges(treeBefore(objects, made));
  }

  return rewrites.flatMap((rewrite): Recommit[] => {
    const { old, new: made, resetTo } = rewrite;
    if (resetTo === undefined) return [rewrite];
    if (replacesOneCommit(objects, rewrite)) return keepsChanges(made, old, old) ? [rewrite] : [];
    if (isRemoved === null || parentsOf(objects, made)[0] !== resetTo) return [];
    const undone = newCommits(objects, resetTo, old);
    if (!undone.some(isRemoved)) return [];
    const last = undone.findLast((oid) => keepsChanges(made, undone[0]!, oid));
    const squashed = (last === undefined ? [] : newCommits(objects, resetTo, last))
      .filter((oid) => oid !== made && isRemoved(oid) && parentsOf(objects, oid).length === 1);
    return squashed.length > 0 ? [{ ...rewrite, old: squashed.at(-1)!, squashed }] : [];
  });
}

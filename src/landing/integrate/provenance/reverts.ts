/** Finds the commit that reverted a landing. It reads only the branch, so it also knows the reverts of `git revert`. */
import { type CommitReader, commitsBetween, isAncestor } from "../../../git/history/history.ts";
import type { Oid } from "../../../git/types.ts";
import { revertRecordsIn } from "../../../merge/gate/reverts.ts";
import { mergeTrees } from "../../../merge/merge-trees.ts";
import { overlay } from "../../../merge/overlay.ts";
import { forRevert } from "../revert-merge.ts";
import {
  cachedTreeOf,
  fingerprint,
  mergeOptionsAt,
  parentsOf,
  summaryOf,
  treeBefore,
} from "./commits.ts";

export interface Revert {
  /** The commit of the branch whose message names the landing. */
  readonly commit: Oid;
  /** `agentq revert` made it. */
  readonly isByAgentq: boolean;
}

/**
 * The revert of `landed` that is in effect at `tip`. Null if there is none, if it was reverted in turn, or if the
 * changes were made again.
 * @throws `object-missing`
 */
export function revertOf(objects: CommitReader, tip: Oid, landed: Oid): Revert | null {
  const later = commitsBetween(objects, landed, tip);
  const reverts = later.flatMap((commit) =>
    revertRecordsIn(summaryOf(objects, commit).message).map((record) => ({ commit, ...record }))
  );
  function inEffect(commit: Oid): Revert | undefined {
    // A revert names the merge with which the commit landed.
    const names = [commit, ...later.filter((oid) => parentsOf(objects, oid)[1] === commit)];
    return reverts.find((one) =>
      names.some((oid) => oid.startsWith(one.named)) && isAncestor(objects, commit, one.commit) &&
      one.commit !== commit && !inEffect(one.commit)
    );
  }
  const revert = reverts.length > 0 ? inEffect(landed) : undefined;
  if (revert === undefined) return null;
  return hasChange(objects, tip, treeBefore(objects, landed), landed) ? null : revert;
}

/** Whether a revert changes nothing but to undo the landing from `before` to `landed`. @throws `object-missing` */
export function undoesOnly(
  objects: CommitReader,
  { commit }: Revert,
  before: Oid,
  landed: Oid,
): boolean {
  const options = forRevert(mergeOptionsAt(objects, commit));
  const onto = treeBefore(objects, commit);
  const [from, to] = [cachedTreeOf(objects, landed), cachedTreeOf(objects, before)];
  const { tree } = mergeTrees(overlay(objects), from, onto, to, options);
  return tree === cachedTreeOf(objects, commit);
}

/** Whether `commit` already has the whole change from the tree `before` to the commit `after`. */
function hasChange(objects: CommitReader, commit: Oid, before: Oid, after: Oid): boolean {
  const { tree } = summaryOf(objects, commit);
  const again = mergeTrees(overlay(objects), before, tree, summaryOf(objects, after).tree);
  return again.clean && again.tree === tree;
}

/**
 * The commit of the branch that has the whole change of a removed commit, as after the owner's rebase.
 * @param before the tree from which the change starts
 * @throws `object-missing`
 */
export function survivorOf(
  objects: CommitReader,
  tip: Oid,
  removed: Oid,
  before: Oid = treeBefore(objects, removed),
): Oid | undefined {
  const wanted = fingerprint(summaryOf(objects, removed));
  const twins = commitsBetween(objects, removed, tip)
    .filter((oid) => fingerprint(summaryOf(objects, oid)) === wanted);
  return [...twins, tip].find((commit) => hasChange(objects, commit, before, removed));
}

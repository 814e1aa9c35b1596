/** A change of the branch's that a merge lost, and that the branch has taken back since: nobody misses it. */
import { Buffer } from "node:buffer";
import { type CommitReader, isAncestor } from "../../git/history.ts";
import type { Oid } from "../../git/types.ts";
import { treePaths } from "../tree-paths.ts";
import { sameVersion, type Version } from "../entry.ts";
import { isPlain, mergedInto } from "./fitting.ts";
import { commitTree, type JudgedLoss } from "./merge.ts";
import { moves } from "./moved.ts";

/** Whether landing on `tip` gives the path as it would be had the merge commit never been made. */
export function isReverted(
  commits: CommitReader,
  tip: Oid,
  merge: { readonly oid: Oid; readonly parentOids: readonly Oid[] },
  { path, scene, parent, advice }: JudgedLoss,
): boolean {
  const from = merge.parentOids.length === 2 ? merge.parentOids[parent - 1] : undefined;
  if (from === undefined || from === tip) return false;
  const { db, base, ours, theirs } = scene;
  const lookup = treePaths(db);
  const at = (commit: Oid): Version => lookup.at(commitTree(commits, commit), path);
  const [result, now] = [at(merge.oid), at(tip)];
  const [side, other] = parent === 1 ? [ours, theirs] : [theirs, ours];
  // With advice of its own it is a change of another path.
  if (advice !== undefined || sameVersion(side, base) || sameVersion(side, now)) return false;
  if (!isAncestor(commits, from, tip)) return false;
  const since = () => lookup.differences(commitTree(commits, from), commitTree(commits, tip));
  if (now.mode === 0 && moves(db)(side, since())) return false;
  if (sameVersion(now, base) && sameVersion(result, other)) return true;
  const all = [base, side, other, result, now];
  if (!all.every((one) => one.mode === base.mode && isPlain(db, one))) return false;
  const withMerge = mergedInto(db, side, now, result, "histogram");
  const without = mergedInto(db, base, now, other, "histogram");
  return withMerge !== null && without !== null && Buffer.compare(withMerge, without) === 0;
}

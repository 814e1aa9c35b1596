/** A change of the branch's that a merge lost, and that the branch has taken back or replaced since: nobody misses it. */
import { Buffer } from "node:buffer";
import { type CommitReader, isAncestor, mergeBases } from "../../git/history.ts";
import type { Oid } from "../../git/types.ts";
import type { Steps } from "../steps.ts";
import { sameVersion, type Version } from "../entry.ts";
import { isPlain, mergedInto } from "./fitting.ts";
import { commitTree, type JudgedLoss, type LossyMerge } from "./merge.ts";
import { movedBetween } from "./moved.ts";
import { lossSteps } from "./path.ts";

/** Whether landing on `tip` gives the path as it would be had the merge commit never been made. */
export function isReverted(
  commits: CommitReader,
  tip: Oid,
  merge: { readonly oid: Oid; readonly parentOids: readonly Oid[] },
  { path, scene, parent, advice }: JudgedLoss,
): boolean {
  const from = merge.parentOids.length === 2 ? merge.parentOids[parent - 1] : undefined;
  if (from === undefined || from === tip) return false;
  const { db, lookup, base, ours, theirs } = scene;
  const at = (commit: Oid): Version => lookup.at(commitTree(commits, commit), path);
  const [result, now] = [at(merge.oid), at(tip)];
  const [side, other] = parent === 1 ? [ours, theirs] : [theirs, ours];
  // With advice of its own it is a change of another path.
  if (advice !== undefined || sameVersion(side, base) || sameVersion(side, now)) return false;
  if (!isAncestor(commits, from, tip)) return false;
  const [before, after] = [commitTree(commits, from), commitTree(commits, tip)];
  if (now.mode === 0 && movedBetween(db, side, before, after)) return false;
  if (sameVersion(now, base) && sameVersion(result, other)) return true;
  const all = [base, side, other, result, now];
  if (!all.every((one) => one.mode === base.mode && isPlain(db, one))) return false;
  const withMerge = mergedInto(db, side, now, result, "histogram");
  const without = mergedInto(db, base, now, other, "histogram");
  return withMerge !== null && without !== null && Buffer.compare(withMerge, without) === 0;
}

/** Whether the candidate has merged a newer version of the file from the branch since, and has all of that one. */
export function* isCaughtUp(
  commits: CommitReader,
  { tip, candidate }: { readonly tip: Oid; readonly candidate: Oid },
  parentOids: readonly Oid[],
  { path, scene, parent, advice, kind, again }: JudgedLoss,
): Steps<boolean> {
  const from = parentOids.length === 2 ? parentOids[parent - 1] : undefined;
  if (from === undefined || from === tip || advice !== undefined) return false;
  const [newest, ...more] = mergeBases(commits, tip, candidate);
  if (newest === undefined || more.length > 0 || !isAncestor(commits, from, newest)) return false;
  const { db, lookup, base } = scene;
  const [before, after] = [commitTree(commits, from), commitTree(commits, newest)];
  const side = lookup.at(before, path);
  if (sameVersion(side, lookup.at(after, path))) {
    // What looks like the old file under yet another name is the branch's, which has renamed it again.
    const where = kind === "back" && (yield* again(commitTree(commits, candidate)))?.where;
    return typeof where === "string" && lookup.at(after, where).mode !== 0;
  }
  const name = lookup.at(after, path).mode !== 0
    ? path
    : movedBetween(db, side, before, after)?.path ?? path;
  const [theirs, result] = [after, commitTree(commits, candidate)]
    .map((tree) => lookup.at(tree, name)) as [Version, Version];
  const ours = parent === 1 ? scene.theirs : scene.ours;
  if (sameVersion(theirs, result) && (result.mode === 0 || sameVersion(ours, base))) return true;
  // A new file that came back under its newer name: what it lacks, the merge that brought it answers for.
  if (base.mode === 0 && ours.mode === 0 && name !== path) return result.mode !== 0;
  if (![ours, theirs, result].every((one) => isPlain(db, one))) return false;
  const context = { db, elsewhere: () => new Map(), parents: () => [ours, theirs] };
  const versions = { path: name, base, ours, theirs, expected: theirs, result };
  return (yield* lossSteps(context, { ...versions, conflicted: true, markerSize: 7 })) === null;
}

/** Whether a merge takes one side whole, where the other's "change" is only the stale file that an earlier merge left. */
export function undoesLoss(
  commits: CommitReader,
  merge: { readonly oid: Oid; readonly parentOids: readonly Oid[] },
  { path, scene, parent }: JudgedLoss,
  lossy: readonly LossyMerge[],
): boolean {
  const from = merge.parentOids.length === 2 ? merge.parentOids[parent - 1] : undefined;
  if (from === undefined || lossy.length < 2) return false;
  const [side, other] = parent === 1 ? [scene.ours, scene.theirs] : [scene.theirs, scene.ours];
  const has = (commit: Oid, version: Version): boolean =>
    sameVersion(scene.lookup.at(commitTree(commits, commit), path), version);
  return has(merge.oid, other) &&
    lossy.some(({ oid, found, leadsTo }) =>
      found.has(path) && leadsTo(from) && has(oid, side) &&
      sameVersion(found.get(path)!.scene.base, side)
    );
}

/**
 * After a merge that lost work at a path, the loss counts as a change of that side's, and bringing the work back as undoing
 * it. Whether the candidate has all that both sides of a later merge did, had the earlier ones lost nothing.
 * @param lossy oldest first
 */
export function* isRepaired(
  commits: CommitReader,
  candidate: Oid,
  { parentOids }: LossyMerge,
  { path, scene, kind }: JudgedLoss,
  lossy: readonly LossyMerge[],
): Steps<boolean> {
  if (parentOids.length !== 2 || kind !== "text") return false;
  const { db, lookup, base } = scene;
  const at = (commit: Oid): Version => lookup.at(commitTree(commits, commit), path);
  const sides: [Version, Version] = [scene.ours, scene.theirs];
  for (const { oid, found, leadsTo } of lossy) {
    const earlier = found.get(path)?.scene;
    const side = parentOids.findIndex(leadsTo);
    if (!earlier || side < 0) continue;
    yield;
    if (earlier.conflicted || !isPlain(earlier.db, earlier.expected)) return false;
    db.write("blob", earlier.db.read(earlier.expected.oid).data);
    if (![at(oid), sides[side]!].every((one) => isPlain(db, one))) return false;
    const whole = mergedInto(db, at(oid), sides[side]!, earlier.expected, "histogram");
    if (whole === null) return false;
    sides[side] = { mode: sides[side]!.mode, oid: db.write("blob", whole) };
  }
  const [[ours, theirs], result] = [sides, at(candidate)];
  if (sameVersion(ours, scene.ours) && sameVersion(theirs, scene.theirs)) return false;
  if (![base, ours, theirs, result].every((one) => isPlain(db, one))) return false;
  const context = { db, elsewhere: () => new Map(), parents: () => [ours, theirs] };
  const versions = { path, base, ours, theirs, expected: theirs, result };
  return (yield* lossSteps(context, { ...versions, conflicted: true, markerSize: 7 })) === null;
}

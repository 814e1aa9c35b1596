/**
 * Merges a task with a ticket ahead so that new sections, rows and items have the order in which they will land.
 * In any other order, the lander would take them for moved, and refuse the resolution.
 */
import { isAncestor } from "../../../../git/history/history.ts";
import type { Oid } from "../../../../git/types.ts";
import { mergeCommits } from "../../../../merge/merge-commits.ts";
import type { Overlay } from "../../../../merge/overlay.ts";
import type { MergeOptions, MergeResult } from "../../../../merge/types.ts";
import type { TicketEntry } from "../../../queue/chain/chain.ts";
import type { After } from "../../../queue/chain/message-schemas.ts";
import { byNameLike, byNameOnto } from "../../../integrate/by-name.ts";
import { mergeOptionsAt, summaryOf } from "../../../integrate/provenance/commits.ts";
import { scratchCommit } from "../../../integrate/provenance/replay.ts";

interface EarlyMerge {
  readonly ours: Oid;
  readonly theirs: Oid;
  /** The commits that land before `ours`, in that order. */
  readonly ahead: readonly Oid[];
}

/** The commits of the other ticket and of the tickets below both sides, in the order of the queue. */
export function commitsAhead(
  below: readonly After[] | undefined,
  { message: { ticket, candidate, agentq } }: TicketEntry,
): Oid[] {
  return [...below ?? [], ...agentq?.after ?? [], { ticket, commit: candidate }]
    .sort((a, b) => a.ticket - b.ticket).map(({ commit }) => commit);
}

/** @throws `object-missing` */
export function mergeInLandingOrder(
  objects: Overlay,
  tip: Oid,
  { ours, theirs, ahead }: EarlyMerge,
  options: Pick<MergeOptions, "labels"> = {},
): MergeResult {
  let expected: Oid | undefined;
  const model = (): Oid => expected ??= treeAfter(objects, tip, [...ahead, ours]);
  return mergeCommits(objects, ours, theirs, {
    ...mergeOptionsAt(objects, tip),
    ...options,
    resolveConflict: byNameLike(objects, tip, model),
  });
}

/** The branch's tree once the commits have landed. Only its order is used, so it may have conflict markers. */
function treeAfter(objects: Overlay, tip: Oid, commits: readonly Oid[]): Oid {
  const options = { ...mergeOptionsAt(objects, tip), allowUnrelated: true };
  let [head, tree] = [tip, summaryOf(objects, tip).tree];
  for (const commit of commits) {
    if (isAncestor(objects, commit, head)) continue;
    const resolveConflict = byNameOnto(objects, tip, () => tree);
    tree = mergeCommits(objects, head, commit, { ...options, resolveConflict }).tree;
    head = scratchCommit(objects, tree, [head, commit]);
  }
  return tree;
}

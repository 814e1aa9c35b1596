/** What a commit has beyond a branch. Work that landed by a squash or a rebase counts as merged. */
import { commitsBetween, mergeBases } from "../../../git/history/history.ts";
import type { Oid } from "../../../git/types.ts";
import { mergeCommits } from "../../../merge/merge-commits.ts";
import { type Overlay, overlay } from "../../../merge/overlay.ts";
import { mergeOptionsAt, summaryOf } from "../../integrate/provenance/commits.ts";
import { findRewrites, withRewrites } from "../../integrate/provenance/landed.ts";
import { recordsOf } from "../../integrate/provenance/queue.ts";
import { scratchCommit } from "../../integrate/provenance/replay.ts";
import type { WorkingObjects } from "../../queue/objects/working-objects.ts";
import type { QueueView } from "../tasks/ledger/read.ts";

export interface Fork {
  readonly history: Overlay;
  /** The files that the commit's own changes start from. This tree may exist only in `history`. */
  readonly tree: Oid;
  /** The commits that `tree` combines. It has markers where they conflict. */
  readonly bases: readonly Oid[];
}

/** Finds where `head` left the history of `tip`. */
export async function forkOf(
  objects: WorkingObjects,
  { queue, snapshot }: QueueView,
  { tip, head, below = [] }: {
    readonly tip: Oid;
    readonly head: Oid;
    readonly below?: readonly Oid[] | undefined;
  },
  signal: AbortSignal,
): Promise<Fork> {
  const rewrites = await findRewrites(
    objects,
    tip,
    head,
    recordsOf(queue, snapshot, signal),
    signal,
  );
  const history = overlay(withRewrites(objects, rewrites));
  return await objects.withLazyFetch(() => {
    // The commits of the tasks below count as landed.
    const held = below.length === 0
      ? []
      : commitsBetween(history, tip, head).filter((oid) => below.includes(oid));
    const landed = held.length === 0
      ? tip
      : scratchCommit(history, summaryOf(history, tip).tree, [tip, ...held]);
    const bases = mergeBases(history, landed, head);
    if (bases.length === 1) return { history, tree: summaryOf(history, bases[0]!).tree, bases };
    // A landing may choose another base than these, or combine several into one tree.
    const merge = mergeCommits(history, landed, head, {
      ...(held.length > 0 && mergeOptionsAt(history, tip)),
      allowUnrelated: true,
    });
    return { history, tree: merge.baseTree, bases: merge.bases };
  }, signal);
}

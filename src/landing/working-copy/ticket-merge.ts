/** Merges a task with the candidate of another ticket that has not landed. */
import type { CommitReader } from "../../git/history/history.ts";
import { pacer } from "../../git/repository/pacer.ts";
import type { Repository } from "../../git/repository/repository.ts";
import type { Oid } from "../../git/types.ts";
import { mergeSteps } from "../../merge/merge-commits.ts";
import { type Overlay, overlay } from "../../merge/overlay.ts";
import { inTurns } from "../../merge/steps.ts";
import type { MergeResult } from "../../merge/types.ts";
import type { TicketEntry } from "../chain/chain.ts";
import { landingsOf } from "../chain/early.ts";
import type { Queue, Snapshot } from "../chain/snapshot.ts";
import { mergeOptionsAt } from "../integrate/provenance/commits.ts";
import { findRewrites, withRewrites } from "../integrate/provenance/landed.ts";
import { createWorkingObjects } from "../storage/working-objects.ts";

/** Merges as a lander does, and changes no file. `objects` has what the merge has made. */
export async function mergeWithTicket(
  clone: Repository,
  { queue, snapshot }: { readonly queue: Queue; readonly snapshot: Snapshot },
  { own, other: { message: { ticket, candidate } } }: { own: Oid; other: TicketEntry },
  signal: AbortSignal,
): Promise<{ merge: MergeResult; objects: Overlay }> {
  const tip = snapshot.tip!;
  const working = createWorkingObjects(queue.origin, clone.objects);
  await working.ensure([tip, candidate], signal);
  const landings = () => landingsOf(queue.chains, snapshot, signal);
  // One side may have the squash of a commit that the other is built on.
  const rewrites = new Map([
    ...await findRewrites(working, tip, own, landings, signal),
    ...await findRewrites(working, tip, candidate, landings, signal),
  ]);
  const objects = overlay(withRewrites<CommitReader>(working, rewrites));
  const labels = { ours: "HEAD", theirs: `ticket ${ticket}` };
  const steps = () =>
    mergeSteps(objects, own, candidate, { ...mergeOptionsAt(working, tip), labels });
  return {
    objects,
    merge: await working.withLazyFetch(() => inTurns(steps(), pacer(signal)), signal),
  };
}

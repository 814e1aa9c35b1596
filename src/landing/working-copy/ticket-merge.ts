/** Merges a task with the candidate of another ticket that has not landed. */
import { type CommitReader, mergeBases } from "../../git/history/history.ts";
import { pacer } from "../../git/repository/pacer.ts";
import type { Repository } from "../../git/repository/repository.ts";
import type { Oid } from "../../git/types.ts";
import { mergeSteps } from "../../merge/merge-commits.ts";
import { type Overlay, overlay } from "../../merge/overlay.ts";
import { inTurns, type Steps } from "../../merge/steps.ts";
import type { MergeResult } from "../../merge/types.ts";
import type { TicketEntry } from "../chain/chain.ts";
import { landingsOf } from "../chain/early.ts";
import type { Queue, Snapshot } from "../chain/snapshot.ts";
import { mergeOptionsAt } from "../integrate/provenance/commits.ts";
import { findRewrites, withRewrites } from "../integrate/provenance/landed.ts";
import { createWorkingObjects } from "../storage/working-objects.ts";
import { nameOfTicket } from "../chain/task-names.ts";

export interface TicketMerge {
  readonly merge: MergeResult;
  /** Has what the merge has made. */
  readonly objects: Overlay;
  /** The work below the task conflicts with the ticket too. That conflict is not this task's to resolve. */
  readonly isInherited: boolean;
}

interface Sides {
  readonly own: Oid;
  /** The commit of the task below `own`. */
  readonly base: Oid | null;
  readonly other: TicketEntry;
}

/** Merges as a lander does, and changes no file. */
export async function mergeWithTicket(
  clone: Repository,
  { queue, snapshot }: { readonly queue: Queue; readonly snapshot: Snapshot },
  { own, base, other: { message } }: Sides,
  signal: AbortSignal,
): Promise<TicketMerge> {
  const { candidate } = message;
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
  const labels = { ours: "HEAD", theirs: nameOfTicket(message) };
  function* steps(): Steps<TicketMerge> {
    const options = { ...mergeOptionsAt(working, tip), labels };
    const merge = yield* mergeSteps(objects, own, candidate, options);
    const history = withRewrites<CommitReader>(working, rewrites);
    let isInherited = false;
    for (const below of merge.clean ? [] : [base ?? [], mergeBases(history, tip, own)].flat()) {
      isInherited ||= !(yield* mergeSteps(overlay(history), below, candidate, options)).clean;
    }
    return { merge, objects, isInherited };
  }
  return await working.withLazyFetch(() => inTurns(steps(), pacer(signal)), signal);
}

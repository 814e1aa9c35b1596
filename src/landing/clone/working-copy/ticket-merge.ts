/** Merges a task with the candidate of another ticket that has not landed. */
import { type CommitReader, mergeBases } from "../../../git/history/history.ts";
import { pacer } from "../../../git/repository/pacer.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import { mergeSteps } from "../../../merge/merge-commits.ts";
import { type Overlay, overlay } from "../../../merge/overlay.ts";
import { inTurns, type Steps } from "../../../merge/steps.ts";
import type { MergeResult } from "../../../merge/types.ts";
import type { TicketEntry } from "../../queue/chain/chain.ts";
import { landingsOf } from "../../queue/chain/early.ts";
import { mergeOptionsAt } from "../../integrate/provenance/commits.ts";
import { findRewrites, withRewrites } from "../../integrate/provenance/landed.ts";
import { createWorkingObjects, type WorkingObjects } from "../../queue/objects/working-objects.ts";
import { holds } from "../tasks/holdings.ts";
import type { QueueView } from "../tasks/ledger/read.ts";
import { lastTicket, type Task } from "../tasks/task.ts";
import { nameOfTicket } from "../../queue/chain/task-names.ts";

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

/** The task's base, or null once the task has merged its parent's landing, which settles the parent's conflicts. */
export function unsettledBase(clone: Repository, tasks: readonly Task[], task: Task): Oid | null {
  const parent = tasks.find(({ name }) => name === task.parent);
  const landed = parent && lastTicket(parent).landed;
  return landed && holds(clone, task.head, landed) ? null : task.base;
}

/** Fetches the commits. In `history`, a squash counts as a merge of the commit that any of them is built on. */
export async function historyForMerge(
  clone: Repository,
  { queue, snapshot }: QueueView,
  commits: readonly Oid[],
  signal: AbortSignal,
): Promise<{ working: WorkingObjects; history: CommitReader }> {
  const tip = snapshot.tip!;
  const working = createWorkingObjects(queue.origin, clone.objects);
  await working.ensure([tip, ...commits], signal);
  const landings = () => landingsOf(queue.chains, snapshot, signal);
  const rewrites = new Map<Oid, Oid>();
  for (const commit of commits) {
    const found = await findRewrites(working, tip, commit, landings, signal);
    for (const [landed, candidate] of found) rewrites.set(landed, candidate);
  }
  return { working, history: withRewrites<CommitReader>(working, rewrites) };
}

/** Merges as a lander does, and changes no file. */
export async function mergeWithTicket(
  clone: Repository,
  view: QueueView,
  { own, base, other: { message } }: Sides,
  signal: AbortSignal,
): Promise<TicketMerge> {
  const { candidate } = message;
  const tip = view.snapshot.tip!;
  const { working, history } = await historyForMerge(clone, view, [own, candidate], signal);
  const objects = overlay(history);
  const labels = { ours: "HEAD", theirs: nameOfTicket(message) };
  function* steps(): Steps<TicketMerge> {
    const options = { ...mergeOptionsAt(working, tip), labels };
    const merge = yield* mergeSteps(objects, own, candidate, options);
    let isInherited = false;
    for (const below of merge.clean ? [] : [base ?? [], mergeBases(history, tip, own)].flat()) {
      isInherited ||= !(yield* mergeSteps(overlay(history), below, candidate, options)).clean;
    }
    return { merge, objects, isInherited };
  }
  return await working.withLazyFetch(() => inTurns(steps(), pacer(signal)), signal);
}

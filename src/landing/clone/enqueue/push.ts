/**
 * The one routine that pushes a ticket, for a new submission, a saved one or a labelled pull request.
 *
 * A push ends in one of three ways: the ticket exists, it certainly does not, or nobody can tell yet. Only the second
 * lets the caller undo what it has recorded.
 */
import { isAgentqError } from "../../../errors.ts";
import type { Origin } from "../../../git/types.ts";
import type { TicketEntry } from "../../queue/chain/chain.ts";
import { isRefusedForNow } from "../../queue/chain/passing-refusal.ts";
import { foundAfterStop, isRefusedForGood } from "../../queue/chain/push.ts";
import { type Queue, readSnapshot, type Snapshot } from "../../queue/chain/snapshot.ts";
import type { Draft } from "../outbox/request.ts";
import { enqueue, type EnqueueOptions, findSubmission } from "./enqueue.ts";
import { isFenced } from "./fence.ts";
import type { PushTurn } from "./shared-push.ts";

export interface PushOptions extends Omit<EnqueueOptions, "onUnknown" | "others"> {
  /** Shares the push with simultaneous submits. */
  readonly turn?: PushTurn | null;
  /** Runs before an error is thrown, if no push of this call has been applied or still can be. */
  readonly undo?: (() => Promise<void>) | undefined;
}

/** Reads the refs, and makes the push's opening request meanwhile, so that the push can follow at once. */
async function readForPush(queue: Queue, signal?: AbortSignal): Promise<Snapshot> {
  const opening = queue.origin.login?.(signal).catch((error) => {
    if (!isAgentqError(error) || !error.retryable && !isRefusedForNow(error)) throw error;
  });
  const [snapshot] = await Promise.all([readSnapshot(queue, signal), opening]);
  return snapshot;
}

/** @throws `push-refused`, `push-unknown`, `corrupt-chain`, `interrupted` */
export async function pushTicket(
  queue: Queue,
  snapshot: Snapshot,
  draft: Draft,
  { turn, undo, since = snapshot.queueHead, ...options }: PushOptions,
): Promise<TicketEntry> {
  const { signal } = options;
  let hasBegun = false;
  let isInDoubt = false;
  const push: Origin["push"] = (...args) => {
    signal?.throwIfAborted();
    hasBegun = true;
    return queue.origin.push(...args);
  };

  async function pushInTurn(): Promise<TicketEntry> {
    try {
      await turn?.wait();
      // Admission takes long enough for a busy queue to move, and a lost push costs more than a read.
      const isBusy = snapshot.unacked > 0 && queue.chains.isRemote();
      const now = turn?.needsSnapshot || isBusy ? await readForPush(queue, signal) : snapshot;
      return await enqueue({ ...queue, origin: { ...queue.origin, push } }, now, draft, {
        ...options,
        since,
        others: turn?.others,
        onUnknown: () => isInDoubt = true,
      });
    } finally {
      turn?.end(isInDoubt || signal?.aborted === true);
    }
  }

  try {
    return await pushInTurn();
  } catch (error) {
    const carried = turn?.carried ?? "no";
    const isRejected = (isRefusedForGood(error) || isFenced(error)) && !isInDoubt &&
      carried !== "in doubt";
    const isUnsent = signal?.aborted && !hasBegun && carried === "no";
    if (isRejected || isUnsent) {
      await undo?.();
      throw error;
    }
    if (!signal?.aborted || isAgentqError(error, "push-unknown")) throw error;
    return await foundAfterStop("submit", async (asking) => {
      const now = await readSnapshot(queue, asking);
      return await findSubmission(queue, now, draft.submission, since, asking);
    });
  }
}

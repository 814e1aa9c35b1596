/** Lands the queued tickets, whoever submitted them. */
import type { AgentqError } from "../../errors.ts";
import { throwIfAborted } from "../../platform/clock.ts";
import {
  createParticipant,
  type ElectionOptions,
  isProgress,
  isUnfinished,
  type Turn,
} from "./election.ts";
import { holderOf } from "../lease/held-lock.ts";
import {
  createReader,
  createRetryPolicy,
  isOutage,
  isOutOfSpace,
  isRefusal,
  isTransient,
} from "./polling.ts";
import { type Queue, readSnapshot, type Snapshot } from "../chain/snapshot.ts";
import { createProgressReporter } from "./progress.ts";

/** Why `landQueue` returned. */
export type LandEnd =
  | { readonly why: "idle" | "max" }
  | { readonly why: "paused"; readonly by: string; readonly reason: string | null }
  | { readonly why: "left"; readonly ticket: number; readonly because: string };

/**
 * Lands what is queued. Returns when nothing is left, when landing is paused, when the next ticket is
 * left to another lander, or after `max` results. With `watch` it returns only after `max` results.
 * `client.land()` does the same with less set-up.
 *
 * @example
 * ```ts
 * import { createCloneWorkspace, landQueue, openOrigin, openQueue, openRepository } from "agentq";
 *
 * declare const options: Parameters<typeof landQueue>[2];
 * const repository = openRepository(".");
 * const origin = await openOrigin("origin", { repository });
 * const { queue, snapshot } = await openQueue(origin, { namespace: "refs/weave", branch: null });
 * const workshop = async () => createCloneWorkspace(origin, repository, { noTicketCommands: false });
 * await landQueue(queue, snapshot, { ...options, workshop, watch: false });
 * ```
 */
export async function landQueue(
  queue: Queue,
  snapshot: Snapshot,
  options: ElectionOptions & {
    readonly watch: boolean;
    readonly max?: number;
    /** Runs before each turn. Tickets that it enqueues are seen in the following turn. */
    readonly beforeTurn?: () => Promise<void>;
  },
): Promise<LandEnd> {
  let count = 0;
  const counting: ElectionOptions = {
    ...options,
    onResult: (entry) => {
      count++;
      options.onResult?.(entry);
    },
  };
  const participant = createParticipant(queue, counting);
  const landing = createRetryPolicy(
    counting,
    (error): error is AgentqError =>
      isTransient(error) ||
      options.watch && (isOutage(error) || isRefusal(error) || isOutOfSpace(error)),
  );
  // A watching lander must survive an outage. Each failed read restarts the interrupted landing's minute of retries.
  const read = createReader(queue, counting, options.watch ? landing.reset : undefined);
  const say = createProgressReporter(options);
  try {
    for (;;) {
      const left = options.max === undefined ? undefined : options.max - count;
      if (left !== undefined && left <= 0) return { why: "max" };
      if (options.beforeTurn) await options.beforeTurn();
      let fresh: Snapshot | null = null;
      let pause = 0;
      try {
        const nothing = snapshot.unacked === 0 &&
          !await isUnfinished(queue, snapshot, options.signal);
        // With nothing to land there is no push that would remove a dead holder's ref locks.
        if (nothing && holderOf(snapshot.lock) !== null) await queue.origin.tidy?.(refsOf(queue));
        const turn: Turn = nothing
          ? { why: "idle" }
          : await participant.turn(snapshot, left === undefined ? {} : { max: left });
        if (!options.watch) {
          if (turn.why === "paused" || turn.why === "left") return turn;
          if (turn.why === "idle") return { why: "idle" };
        }
        say(turn, snapshot, null);
        if (nothing) await participant.rest(snapshot);
        throwIfAborted(options.signal);
        if (isProgress(turn) && !nothing) fresh = await readSnapshot(queue, options.signal);
        landing.reset();
      } catch (error) {
        pause = landing.retry(error);
      }
      if (fresh === null && pause === 0) await participant.sleep(snapshot, {}, Infinity);
      snapshot = fresh ?? await read(pause);
    }
  } finally {
    await participant.close(snapshot.next);
  }
}

const refsOf = ({ names }: Queue): string[] => [names.branch, names.queue, names.done, names.lock];

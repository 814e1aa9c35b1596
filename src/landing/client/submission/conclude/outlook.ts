/** One more look at the queue, for a call whose time is up. */
import { isAgentqError } from "../../../../errors.ts";
import type { Context } from "../../call/context.ts";
import { stateOrNull } from "../../call/session.ts";
import { hasResult } from "../../../queue/chain/early.ts";
import { type Queue, readSnapshot, type Snapshot } from "../../../queue/chain/snapshot.ts";
import { readControl } from "../../../queue/lease/control.ts";
import { type SlowRun, slowRunAhead, timeLeft } from "../../../reports/estimate.ts";
import { configAtTip, localRuns, recordedRuns } from "../../../reports/surroundings.ts";
import { statusOf } from "../../../reports/documents/status.ts";

/** An estimate reads the tickets ahead. */
const MAX_AHEAD = 100;

export interface Outlook {
  readonly isCancelled: boolean;
  /** The time that `status` would show for each ticket. */
  readonly remaining?: ReadonlyMap<number, number>;
  readonly slowRun?: SlowRun | undefined;
}

/** If the origin cannot be read, the ticket is taken to be waiting. */
export async function outlookOf(context: Context, queue: Queue, ticket: number): Promise<Outlook> {
  const { signal } = context;
  try {
    const snapshot = await readSnapshot(queue, signal);
    const { cancelled } = await readControl(queue, snapshot.lock, signal);
    if (cancelled.includes(ticket)) return { isCancelled: true };
    return { isCancelled: false, ...await estimate(context, queue, snapshot, ticket) };
  } catch (error) {
    signal.throwIfAborted();
    if (!isAgentqError(error)) throw error;
    return { isCancelled: false };
  }
}

async function estimate(
  context: Context,
  queue: Queue,
  snapshot: Snapshot,
  ticket: number,
): Promise<Omit<Outlook, "isCancelled"> | undefined> {
  const { signal, remote } = context;
  const { tip, done, next } = snapshot;
  if (tip === null || done === null || hasResult(snapshot, ticket) || ticket - next > MAX_AHEAD) {
    return;
  }
  const state = stateOrNull(context);
  const running = state === null ? null : await localRuns(state, queue);
  const recorded = state === null ? null : await recordedRuns(state, queue, [ticket]);
  const status = await statusOf(queue, snapshot, {
    remote,
    limit: MAX_AHEAD + 1,
    submissions: [],
    localRuns: running ?? [],
    localFacts: recorded?.facts,
    endedRuns: recorded?.ended,
    // A rewound branch would have ended the wait with an error.
    contains: () => Promise.resolve(true),
    config: () =>
      configAtTip(queue.origin, tip, {
        clone: context.repositoryOrNull(),
        mayFetch: false,
        signal,
      }),
    signal,
  });
  const now = Date.now();
  return {
    remaining: new Map(
      status.tickets.flatMap(({ ticket, estimatedWaitMs: waitMs }) =>
        waitMs === null ? [] : [[ticket, timeLeft(status, ticket, waitMs, now)]]
      ),
    ),
    slowRun: slowRunAhead(status, ticket, now),
  };
}

/**
 * Waits for a submission that another process holds, until that process gets a ticket or releases its claim. The user
 * is told what the wait is for.
 */
import { AgentqError } from "../../../errors.ts";
import { shortOid } from "../../../git/objects/oid.ts";
import type { Oid } from "../../../git/types.ts";
import type { Clock } from "../../../platform/clock.ts";
import { PATIENCE_MS } from "../../queue/chain/push-retry.ts";
import type { SubmissionRecord } from "./record.ts";
import type { Outbox } from "./types.ts";

/** How often to check whether another process has obtained the ticket. */
const SHARED_POLL_MS = 50;

/** How often to check the holder, and how long to wait before reporting the wait. */
const LOOK_MS = 1000;

/** The time that a call may still spend waiting, in milliseconds. Waiting for other processes reduces it. */
export interface WaitBudget {
  left: number;
}

/** Runs `work`, and takes the time that it needed from the budget. */
export async function charge<T>(budget: WaitBudget, work: () => Promise<T>): Promise<T> {
  const [allowed, began] = [budget.left, performance.now()];
  try {
    return await work();
  } finally {
    budget.left = Math.max(0, allowed - (performance.now() - began));
  }
}

interface WaitOptions {
  readonly budget?: WaitBudget | undefined;
  readonly submissions: Pick<Outbox, "foreignClaim">;
  readonly clock: Pick<Clock, "monotonic" | "sleep">;
  readonly signal?: AbortSignal;
  readonly onNote?: (text: string) => void;
}

/**
 * Returns a function that pauses briefly. Call it each time that `record` is found to be held by another process.
 * @throws `submission-busy` if the wait has exceeded its limit or is certain to
 */
export function waitForHolder(
  { submissions, clock, signal, onNote, budget = { left: Infinity } }: WaitOptions,
): (record: SubmissionRecord) => Promise<void> {
  const began = clock.monotonic();
  const allowed = budget.left;
  // Even a call that does not wait for a result needs its ticket, and a healthy delivery gets one quickly.
  const limitMs = Math.min(PATIENCE_MS, Math.max(allowed, LOOK_MS));
  let looked = -Infinity;
  const reported = new Set<string>();
  const say = (what: string, text: string) => {
    if (!reported.has(what)) onNote?.(text);
    reported.add(what);
  };
  return async (record) => {
    const waited = clock.monotonic() - began;
    budget.left = Math.max(0, allowed - waited);
    const isOver = waited > limitMs;
    if (isOver || waited - looked >= LOOK_MS) {
      looked = waited;
      const taken = await submissions.foreignClaim(record);
      if (isOver) throw taken ?? busy(record.candidate);
      const left = limitMs - waited;
      if (taken !== null) {
        const lease = taken.details?.leaseLeftMs;
        if (typeof lease === "number" && lease > left) throw taken;
        const until = typeof lease === "number"
          ? `until its lease expires in ${Math.ceil(lease / 1000)} s`
          : `${Math.ceil(left / 1000)} s for it to be released`;
        say(taken.message, `${taken.message}; waiting ${until}`);
      } else if (waited >= LOOK_MS) {
        say(
          "busy",
          `another process is submitting ${
            shortOid(record.candidate)
          } from this clone; waiting for its ticket`,
        );
      }
    }
    await clock.sleep(SHARED_POLL_MS, signal);
  };
}

function busy(candidate: Oid): AgentqError {
  return new AgentqError(
    "submission-busy",
    `another process is still submitting ${candidate} from this clone`,
  );
}

/** Faults of the machine or the origin, such as a full disk or an expired login. No job is to blame for them. */
import { isAgentqError } from "../../errors.ts";
import { ORIGIN_ERRORS } from "../../errors/origin.ts";
import { errnoOf } from "../../platform/fs/durable.ts";

/** After this many pauses, the job steps back, because the fault may concern only its own change. */
const MAX_PAUSES = 2;

const isOfOrigin = (error: unknown): boolean => isAgentqError(error) && error.code in ORIGIN_ERRORS;

/** Whether a step of the submit has failed for another reason than the job's work. */
export const isFault = (error: unknown): boolean =>
  isAgentqError(error)
    ? error.retryable || isOfOrigin(error) || isAgentqError(
      error,
      ...["io-error", "state-unavailable", "durability-unavailable", "interrupted"] as const,
      ...["push-refused", "branch-unknown", "branch-rewound", "corrupt-chain"] as const,
      ...["signing-failed", "stale-delivery"] as const,
    )
    : errnoOf(error) !== null;

export interface Faults {
  /** Says how to answer a fault. `lasting` is a deferral that follows another, with no job's end between them. */
  note(label: string, error: unknown): "pause" | "defer" | "lasting";
  /** Call it when a job has ended. */
  clear(): void;
}

export function createFaults(): Faults {
  const pauses = new Map<string, number>();
  let deferrals = 0;
  return {
    note(label, error) {
      // An outage ends by itself.
      if (isOfOrigin(error) && isAgentqError(error) && error.retryable) return "pause";
      const count = (pauses.get(label) ?? 0) + 1;
      pauses.set(label, count);
      if (count <= MAX_PAUSES) return "pause";
      return ++deferrals > 1 ? "lasting" : "defer";
    },
    clear() {
      pauses.clear();
      deferrals = 0;
    },
  };
}

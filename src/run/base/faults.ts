/** Faults of the machine or the origin, such as a full disk or an expired login. No job is to blame for them. */
import { isAgentqError } from "../../errors.ts";
import { ORIGIN_ERRORS } from "../../errors/origin.ts";
import { errnoOf } from "../../platform/fs/durable.ts";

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

/** An outage ends by itself. */
export const isOutage = (error: unknown): boolean =>
  isOfOrigin(error) && isAgentqError(error) && error.retryable;

/** How long a result's checks took. The result itself may have waited for a caller, or for the tickets ahead. */
import type { Result } from "../queue/chain/messages.ts";

type Times = NonNullable<Result["agentq"]>;

/** The length of the deciding run in milliseconds. */
export function runLength({ run, verify, startedAt, endedAt }: Times): number {
  // Older landers record only the time of the commands, and a hosted run has none.
  const end = run?.endedAt || (verify?.ms ? startedAt + verify.ms : endedAt);
  return Math.max(0, Math.round(Math.min(end, endedAt) - startedAt));
}

/** A result without a recorded run was published as soon as it was known. */
export const checkDuration = (times: Times): number =>
  times.run ? runLength(times) : Math.max(0, times.endedAt - times.startedAt);

/** How long a lander that has reached its origin repeats a request that the origin refuses for now. */
import type { AgentqError } from "../../../errors.ts";
import type { ElectionOptions } from "./lander-options.ts";

const LIMITS = {
  attended: { ms: 60_000, text: "a minute" },
  unattended: { ms: 600_000, text: "10 minutes" },
} as const;

/** The pause doubles, because hosts block an address after many failed logins. */
const PAUSE_MS = { first: 1000, longest: 60_000 } as const;

export interface Patience {
  /** The refusal that is being retried. */
  pending(): AgentqError | null;
  /** Returns the milliseconds to wait before the next attempt, or null once the time is up. */
  pauseAfter(refusal: AgentqError): number | null;
  /** The refusal has ended, so the next one gets the whole time again. */
  reset(): void;
}

type Options = Pick<ElectionOptions, "clock" | "watch" | "unattended" | "onProgress" | "onRefusal">;

/** Whether nobody is there to run the command again. */
export const isUnattended = ({ watch, unattended }: Options): boolean =>
  watch === true || unattended === true;

export function createPatience(options: Options): Patience {
  const { clock, onProgress, onRefusal } = options;
  const limit = LIMITS[isUnattended(options) ? "unattended" : "attended"];
  let pending: AgentqError | null = null;
  let since = 0;
  return {
    pending: () => pending,
    pauseAfter(refusal) {
      if (pending === null) since = clock.monotonic();
      pending = refusal;
      const elapsed = clock.monotonic() - since;
      if (elapsed >= limit.ms) return null;
      onRefusal?.(refusal);
      onProgress?.(`${refusal.message.replace(/\.$/, "")}; trying again for up to ${limit.text}`);
      return Math.min(Math.max(elapsed, PAUSE_MS.first), PAUSE_MS.longest, limit.ms - elapsed);
    },
    reset() {
      if (pending !== null) onRefusal?.(null);
      pending = null;
    },
  };
}

/** Counts the agent's starts for `--max-runs`. Each one counts, because even a failed one may have cost money. */
import { AgentqError } from "../../errors.ts";
import { counted } from "../../platform/format.ts";

/** A delivery reserves a start before it prepares a clone for it. */
export interface Reservation {
  /** @throws `interrupted`, which gives the message back, if no start is left */
  make(): void;
  use(): void;
}

export interface Starts {
  reservation(): Reservation;
  isSpent(): boolean;
}

export function createStarts(drain: (why: string) => void, maxRuns = Infinity): Starts {
  const why = `the agent may start only ${counted(maxRuns, "time")}`;
  let used = 0;
  return {
    isSpent: () => used >= maxRuns,
    reservation() {
      let isMade = false;
      return {
        make() {
          if (isMade) return;
          if (used >= maxRuns) throw new AgentqError("interrupted", why);
          if (++used === maxRuns) drain(why);
          isMade = true;
        },
        use: () => void (isMade = false),
      };
    },
  };
}

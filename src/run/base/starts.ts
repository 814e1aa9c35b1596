/** Decides whether the agent may start again. Each start counts, because even a failed one may have cost money. */
import { AgentqError } from "../../errors.ts";
import { counted, formatUsd } from "../../platform/format.ts";
import type { RunOptions } from "./options.ts";

/** A delivery reserves a start before it prepares a clone for it. */
export interface Reservation {
  /** @throws `interrupted`, which gives the message back, if no start is left */
  make(): void;
  use(): void;
}

export interface Starts {
  reservation(): Reservation;
  /** @param usd null if the program has ended without saying */
  spend(usd: number | null): void;
  /** Allows no further start in this run. `why` completes "the run ends, because". */
  close(why: string): void;
  isSpent(): boolean;
  /** The worker takes no job before this time, at which the program's limit resets. */
  resumesAt: number;
}

export function createStarts(
  drain: (why: string) => void,
  { maxRuns = Infinity, maxCost = Infinity }: RunOptions,
): Starts {
  const atCap = `the agent may start only ${counted(maxRuns, "time")}`;
  let [used, spent] = [0, 0];
  let closed: string | undefined;
  function close(why: string): void {
    drain(closed ??= why);
  }

  return {
    close,
    resumesAt: 0,
    isSpent: () => closed !== undefined || used >= maxRuns,
    spend(usd) {
      if (usd === null && maxCost < Infinity) close("a start has ended without reporting its cost");
      spent += usd ?? 0;
      if (spent >= maxCost) close(`it has spent ${formatUsd(spent)} of ${formatUsd(maxCost)}`);
    },
    reservation() {
      let isMade = false;
      return {
        make() {
          if (closed !== undefined) throw new AgentqError("interrupted", closed);
          if (isMade) return;
          if (used >= maxRuns) throw new AgentqError("interrupted", atCap);
          if (++used === maxRuns) drain(atCap);
          isMade = true;
        },
        use: () => void (isMade = false),
      };
    },
  };
}

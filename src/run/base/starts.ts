/** Decides whether the agent may start again. */
import { AgentqError } from "../../errors.ts";
import { counted, formatUsd } from "../../platform/format.ts";
import { capReached } from "../rules/run-end.ts";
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
  const spending = { starts: 0, usd: 0, hasUnknownCost: false };
  let closed: string | undefined;

  /** A start that is reserved has been counted already. */
  function obstacle(reserved = 0): string | undefined {
    const cap = capReached({ ...spending, starts: spending.starts - reserved }, {
      maxRuns,
      maxCost,
    });
    if (closed !== undefined || cap === null) return closed;
    return {
      "unknown-cost": "a start has ended without reporting its cost",
      "cost": `it has spent ${formatUsd(spending.usd)} of ${formatUsd(maxCost)}`,
      "starts": `the agent may start only ${counted(maxRuns, "time")}`,
    }[cap];
  }

  function drainIfSpent(): void {
    const why = obstacle();
    if (why !== undefined) drain(why);
  }

  return {
    resumesAt: 0,
    close: (why) => drain(closed ??= why),
    isSpent: () => obstacle() !== undefined,
    spend(usd) {
      spending.usd += usd ?? 0;
      spending.hasUnknownCost ||= usd === null;
      drainIfSpent();
    },
    reservation() {
      let isMade = false;
      return {
        make() {
          const why = obstacle(Number(isMade));
          if (why !== undefined) throw new AgentqError("interrupted", why);
          if (isMade) return;
          spending.starts++;
          isMade = true;
          drainIfSpent();
        },
        use: () => void (isMade = false),
      };
    },
  };
}

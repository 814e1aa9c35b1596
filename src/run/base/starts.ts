/** Decides whether the agent may start again. */
import { AgentqError } from "../../errors.ts";
import { counted, formatUsd } from "../../platform/format.ts";
import { quietly } from "../../platform/quietly.ts";
import type { Report } from "../rules/events.ts";
import { capReached, type Cost, usdSpent } from "../rules/run-end.ts";
import type { Ledger } from "./ledger.ts";
import type { RunOptions } from "./options.ts";

/** A delivery reserves a start before it prepares a clone for it. */
export interface Reservation {
  /** @throws `interrupted`, which gives the message back, if no start is left */
  make(): void;
  use(): void;
}

export interface Starts {
  reservation(): Reservation;
  /** Runs one start, and counts its cost. A start that throws has not begun. */
  charge(start: () => Promise<Report>): Promise<Report>;
  /** Allows no further start in this run. `why` completes "the run ends, because". */
  close(why: string): void;
  isSpent(): boolean;
  /** The run has ended in order. */
  finish(): void;
  /** The worker takes no job before this time, at which the program's limit resets. */
  resumesAt: number;
}

/** A blocked job may have been refused before its program began, and an interrupted one ends with the run. */
const costOf = ({ costUsd, outcome }: Report): Cost =>
  costUsd ?? (outcome.kind === "blocked" || outcome.kind === "interrupted" ? 0 : null);

export function createStarts(
  drain: (why: string) => void,
  { maxRuns = Infinity, maxCost = Infinity }: RunOptions,
  ledger: Ledger,
): Starts {
  const spending = { starts: 0, costs: [] as Cost[], inherited: ledger.inherited };
  let running = 0;
  let closed: string | undefined;

  /** A start that is reserved has been counted already. */
  function obstacle(reserved = 0): string | undefined {
    const cap = capReached({ ...spending, starts: spending.starts - reserved }, {
      maxRuns,
      maxCost,
    });
    if (closed !== undefined || cap === null) return closed;
    const earlier = spending.inherited.length > 0 ? ", counting a run that has died" : "";
    return {
      "unknown-cost": "two starts have ended without reporting their cost",
      "cost": `it has spent ${formatUsd(usdSpent(spending))} of ${formatUsd(maxCost)}${earlier}`,
      "starts": `the agent may start only ${counted(maxRuns, "time")}`,
    }[cap];
  }

  function drainIfSpent(): void {
    const why = obstacle();
    if (why !== undefined) drain(why);
  }

  /** If this process dies, the starts that are running have unknown costs. */
  function save(open: number): void {
    if (maxCost < Infinity) ledger.write([...spending.costs, ...Array<Cost>(open).fill(null)]);
  }

  return {
    resumesAt: 0,
    close: (why) => drain(closed ??= why),
    finish: ledger.remove,
    isSpent: () => obstacle() !== undefined,
    async charge(start) {
      save(running + 1);
      running++;
      try {
        const report = await start();
        spending.costs.push(costOf(report));
        return report;
      } finally {
        running--;
        quietly(() => save(running));
        drainIfSpent();
      }
    },
    reservation() {
      let isMade = false;
      return {
        make() {
          const why = obstacle(Number(isMade));
          if (why !== undefined) {
            // A run that has died may have left nothing for the first start.
            drain(why);
            throw new AgentqError("interrupted", why);
          }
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

/** Decides whether a delivery can work on its job, before it reads the origin. */
import { defer, type Exit, giveUp } from "./decide.ts";
import type { Job } from "./fold.ts";
import type { Verdict } from "./list.ts";

/** A job without a clone counts as `held`. Another worker has the lock of one that is `busy`. */
export type CloneAccess = "held" | "busy" | "missing";

export interface Arrival {
  readonly id: string;
  readonly job: Job;
  readonly clone: CloneAccess;
  readonly isOffList: boolean;
  /** What this run has decided about its item. It no longer holds once a person has retried the job. */
  readonly verdict: Verdict | null;
}

/** `abandon` gives the clone up, and ends its open start if `hasCrashed`. */
export type Admission = Exit | { do: "enter" } | { do: "abandon"; hasCrashed: boolean };

export function admit({ id, job: { work }, clone, isOffList, verdict }: Arrival): Admission {
  if (isOffList) return defer("a list that has it, or a cancel", { job: id });
  if (verdict?.do === "hold") return giveUp(verdict.kind!, verdict.reason!);
  if (clone === "held") return { do: "enter" };
  if (clone === "busy" && (work === "open" || work === "done")) {
    return defer("another worker to leave its clone", null);
  }
  // Its worker is frozen, or has died where we cannot see that, as in another container.
  return { do: "abandon", hasCrashed: clone === "busy" && work === "running" };
}

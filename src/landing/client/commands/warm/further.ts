/** The checkouts of the job slots after the first. Each installs by itself, because installations hold absolute paths. */
import { isAgentqError } from "../../../../errors.ts";
import type { CheckoutRequest, RunEnd } from "../../../checks/runs/runner.ts";
import type { Forecast } from "../../../checks/runs/setup-miss.ts";
import type { RunVerdict } from "../../../checks/runs/types.ts";

/** The end of a report names the command, and its last output. */
const LAST_LINES = 3;

/** Repeats only what has worked in the first checkout, and has left something there that a run can use. */
export function furtherRequest(
  first: CheckoutRequest,
  end: RunVerdict,
  next: Forecast | null,
  withChecks: boolean,
): CheckoutRequest | null {
  if (end.isSetupFailure) return null;
  const hasCaches = first.checks.some(({ cache }) => cache?.length);
  if (withChecks && hasCaches && end.failed === null) return first;
  return next?.installs === false ? { ...first, warms: "setup" } : null;
}

/** Null if the checkout was filled. @throws an unexpected error of its run */
export function whyCold(run: PromiseSettledResult<RunEnd>): string | null {
  if (run.status === "rejected") {
    if (!isAgentqError(run.reason)) throw run.reason;
    return run.reason.message;
  }
  const end = run.value;
  if (end.kind !== "verdict") return end.why;
  return end.failed && end.report.trimEnd().split("\n").slice(-LAST_LINES).join(" ");
}

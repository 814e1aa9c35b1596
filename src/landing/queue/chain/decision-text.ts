/** Words the decisions on refused tickets. */
import type { Closing, Decision } from "./decisions.ts";
import { taskOrTicketName } from "./task-names.ts";

/** A reviewer begins its reason with these words to ask for a repair. Any other reason ends the task. */
export const CHANGES_REQUESTED = "Changes requested:";

export const requestsChanges = (decision: Decision): boolean =>
  decision.kind !== "approved" && decision.reason?.startsWith(CHANGES_REQUESTED) === true;

/** A sentence such as `Ann declined ticket 4: not before the release`. */
export function describeClosing(closing: Closing, task?: number): string {
  const { ticket, kind, by, reason } = closing;
  // Scripts look for the reviewer's whole reason.
  if (requestsChanges(closing)) {
    return `${by} sent ${taskOrTicketName(task, ticket)} back. ${reason}`;
  }
  const verb = kind === "declined" ? "declined" : "gave up";
  return `${by} ${verb} ticket ${ticket}${reason === null ? "." : `: ${reason}`}`;
}

export function describeDecision(decision: Decision): string {
  if (decision.kind !== "approved") return describeClosing(decision);
  return `${decision.by} approved ticket ${decision.ticket}, which continues as ticket ${decision.as}.`;
}

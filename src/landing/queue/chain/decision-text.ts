/** Words the decisions on refused tickets. */
import type { Closing, Decision } from "./decisions.ts";

/** A sentence such as `Ann declined ticket 4: not before the release`. */
export function describeClosing({ ticket, kind, by, reason }: Closing): string {
  const verb = kind === "declined" ? "declined" : "gave up";
  return `${by} ${verb} ticket ${ticket}${reason === null ? "." : `: ${reason}`}`;
}

export function describeDecision(decision: Decision): string {
  if (decision.kind !== "approved") return describeClosing(decision);
  return `${decision.by} approved ticket ${decision.ticket}, which continues as ticket ${decision.as}.`;
}

/** Reads the decisions with which `run` has cancelled tasks. Up to 0.20, only their reason says why. */

const CAUSES: ReadonlyMap<string | null, string> = new Map([
  ["Changes requested: its job has failed, so check that it is complete", "dead"],
  ["its job was cancelled", "cancelled"],
  ["its job was pruned", "pruned"],
  ["its job's text has changed", "reworded"],
  ["its job is ticked, or has left its list", "setAside"],
  ["its job is ticked, or has left its list, before it could land", "unqueued"],
]);

interface StoredDecision {
  readonly kind: string;
  readonly reason?: string | null;
  readonly cause?: string | undefined;
}

/** Those releases also drop `cause` from the decisions that they repeat in a new entry. */
export function withCause<Decision extends StoredDecision>(decision: Decision): Decision {
  const cause = decision.cause ?? CAUSES.get(decision.reason ?? null);
  return cause === undefined ? decision : { ...decision, cause };
}

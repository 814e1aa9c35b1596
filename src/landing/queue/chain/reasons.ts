/** The reasons a result can have; other clients may write others. */
export const REASONS = {
  landed: "landed",
  nothing: "nothing to land",
  merge: "merge refused",
  branchMerge: "a merge on the branch was refused",
  verify: "verify command failed",
  timeout: "verify timed out",
  sem: "sem not installed",
  command: "ticket command not allowed",
  removed: "contains removed commits",
  repeated: "repeats landed commits",
  waiting: "contains a waiting ticket",
  holdsCancelled: "contains a cancelled ticket",
  approval: "needs approval",
  blocked: "blocked by another task",
  /** Only `purge` writes it, in place of `landed`. */
  lost: "removed",
  cancelled: "cancelled",
  failed: "land failed",
} as const;

/** A conflict, or a finding of the gate. */
export const isMergeRefusal = (reason: string): boolean =>
  reason === REASONS.merge || reason === REASONS.branchMerge;

/** The candidate holds commits that the rebuild of `sync` leaves out. */
export const needsSync = (reason: string | null): boolean =>
  reason === REASONS.removed || reason === REASONS.repeated;

/** The reason with which `reopen` keeps a ticket from being approved. Its task stays open. */
export const WITHDRAWAL = "withdrawn for a repair";

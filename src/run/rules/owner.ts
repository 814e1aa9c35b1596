/** Whose task a job finds under its id. An id can be used again, so the key alone does not say. */
import type { Job } from "./fold.ts";
import { hasLanded, type Task } from "./task.ts";

/** Whose token the task has. */
export type Stamp = "own" | "other" | "none";

/** A task without any token is the job's only if the record shows that the key was free when the agent began. */
export const isOwn = (stamp: Stamp, job: Pick<Job, "hasBegun"> | undefined): boolean =>
  stamp === "own" || stamp === "none" && job?.hasBegun === true;

export interface Evidence {
  readonly stamp: Stamp;
  readonly job: Pick<Job, "hasBegun">;
  /** The job's text has the note of a retry. */
  readonly hasNote: boolean;
  /** The task is that of the job's item in the run's list, which another machine may have enqueued too. */
  readonly isListed: boolean;
}

/** The job takes the key of a task that is `replaced`. */
export function ownerOf(task: Task, evidence: Evidence): "own" | "replaced" | "other" {
  const { stamp, job, hasNote, isListed } = evidence;
  const isUndone = task.landed !== null && !hasLanded(task);
  if (stamp !== "own" && isUndone && hasNote) return "replaced";
  return isOwn(stamp, job) || isListed ? "own" : "other";
}

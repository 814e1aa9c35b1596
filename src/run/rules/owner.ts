/** Whose task a job finds under its id. An id can be used again, so the key alone does not say. */
import type { Job } from "./fold.ts";
import { hasLanded, isOpen, type Task, whyGivenUp } from "./task.ts";

/** Whose token the task has. */
export type Stamp = "own" | "other" | "none";

/** A task without any token is the job's only if the record shows that the key was free when the agent began. */
const isOwn = (stamp: Stamp, job: Pick<Job, "hasBegun">): boolean =>
  stamp === "own" || stamp === "none" && job.hasBegun;

export interface Evidence {
  readonly stamp: Stamp;
  readonly job: Pick<Job, "hasBegun" | "isReworded" | "hasReturned" | "replaces">;
  /** A person has retried the job, or has sent it back. */
  readonly isRetried: boolean;
  /** No list has added the job. */
  readonly isByHand: boolean;
  /** How the task's text compares with the job's. It is null for a job that is on no list. */
  readonly text: "same" | "other" | null;
}

function isOutdated(task: Task, { stamp, job, isRetried, isByHand, text }: Evidence): boolean {
  const why = whyGivenUp(task);
  if (why === "reworded" || why !== null && isByHand && stamp === "other") return true;
  if (!isRetried) return false;
  if (why === "cancelled" || why === "pruned") return true;
  // Its own task may merely lack the digests, so only a recorded change of the text counts.
  if (text === "other" && (job.isReworded || !isOwn(stamp, job))) return true;
  return stamp !== "own" && task.landed !== null && (!hasLanded(task) || job.hasReturned);
}

/** The job is done again in place of a task that is `outdated`. Once that is recorded, the task is `replaced`. */
export function ownerOf(task: Task, evidence: Evidence): "own" | "outdated" | "replaced" | "other" {
  const { stamp, job, text } = evidence;
  if (job.replaces === task.number) return isOpen(task) ? "other" : "replaced";
  if (isOutdated(task, evidence)) return "outdated";
  // Another machine may have enqueued the same item.
  return isOwn(stamp, job) || text === "same" ? "own" : "other";
}

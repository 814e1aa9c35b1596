/** Makes sure that a job which is cancelled or dead lands nothing later. */
import type { TaskStatusDocument } from "../../landing/client/commands/presentation.ts";
import { CHANGES_REQUESTED } from "../../landing/queue/chain/decision-text.ts";
import { forgetSubmissions } from "./workplace.ts";
import { GIVEN_UP, hasLanded, isQueued, landsByItself, type Task } from "../rules/task.ts";
import type { JobRecord } from "../base/records.ts";
import { type Landing, taskOrNull } from "../base/landing.ts";
import { ownTask } from "../base/ownership.ts";

/** The task of a dead letter stays open, so that a retry or a person can repair it. */
const REASONS = {
  dead: `${CHANGES_REQUESTED} its job has failed, so check that it is complete`,
  ...GIVEN_UP,
} as const;

export async function cancelTask(
  landing: Landing,
  { ticket, branch }: TaskStatusDocument,
  cause: keyof typeof REASONS,
): Promise<void> {
  const options = { branch, reason: REASONS[cause], cause };
  await landing.use((client) => client.cancel(ticket, options));
}

const WITHDRAWS = {
  dead: landsByItself,
  cancelled: (task: Task): boolean => isQueued(task) || task.needs !== null,
  // A person may have repaired it, or be at it.
  pruned: (task: Task): boolean =>
    task.needs !== null && task.needs !== "approval" && task.claimedBy === null,
} as const;

/** Returns the job's own task as it is afterwards. It may have landed first. */
export async function withdraw(
  landing: Landing,
  state: string,
  { id, token, job }: Pick<JobRecord, "id" | "token" | "job">,
  why: keyof typeof WITHDRAWS,
): Promise<TaskStatusDocument | null> {
  if (job.clone !== null) await forgetSubmissions(state, job.clone);
  const task = await ownTask(landing, { id, token, job });
  if (task === null) return null;
  if (hasLanded(task) || !WITHDRAWS[why](task)) return task;
  await cancelTask(landing, task, why);
  return await taskOrNull(landing, id);
}

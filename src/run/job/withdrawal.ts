/** Makes sure that a job which is cancelled or dead lands nothing later. */
import type { TaskStatusDocument } from "../../landing/client/commands/presentation.ts";
import { CHANGES_REQUESTED } from "../../landing/queue/chain/decision-text.ts";
import { forgetSubmissions } from "../clone/workplace.ts";
import { hasLanded, isQueued, landsByItself } from "../rules/task.ts";
import type { JobRecord } from "../base/records.ts";
import { type Landing, taskOrNull } from "../base/landing.ts";
import { ownTask } from "../base/ownership.ts";

/** The task of a dead letter stays open, so that a retry or a person can repair it. */
export const REASONS = {
  dead: `${CHANGES_REQUESTED} its job has failed, so check that it is complete`,
  cancelled: "its job was cancelled",
} as const;

/** Returns the job's own task as it is afterwards. It may have landed first. */
export async function withdraw(
  landing: Landing,
  state: string,
  { id, token, job }: Pick<JobRecord, "id" | "token" | "job">,
  why: keyof typeof REASONS,
): Promise<TaskStatusDocument | null> {
  if (job.clone !== null) await forgetSubmissions(state, job.clone);
  const task = await ownTask(landing, { id, token, job });
  if (task === null) return null;
  const isOpen = why === "dead" ? landsByItself(task) : isQueued(task) || task.needs !== null;
  if (hasLanded(task) || !isOpen) return task;
  const { ticket, branch } = task;
  await landing.use((client) => client.cancel(ticket, { branch, reason: REASONS[why] }));
  return await taskOrNull(landing, id);
}

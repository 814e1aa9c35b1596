/** Makes sure that a job which is cancelled or dead lands nothing later. */
import type { TaskStatusDocument } from "../../landing/client/commands/presentation.ts";
import { CHANGES_REQUESTED } from "../../landing/queue/chain/decision-text.ts";
import { hasLanded, isQueued, type Task } from "../rules/decide.ts";
import { isOwnTask, taskOrNull } from "./ownership.ts";
import type { JobRecord } from "../worker/records.ts";
import type { Run } from "../worker/run.ts";
import { forgetSubmissions } from "../clone/workplace.ts";

/** The task of a dead letter stays open, so that a retry or a person can repair it. */
export const REASONS = {
  dead: `${CHANGES_REQUESTED} its job has failed, so check that it is complete`,
  cancelled: "its job was cancelled",
} as const;

/** Whether a lander may land the task without anybody's help. */
export const landsByItself = (task: Task): boolean =>
  isQueued(task) || ["requeue", "branch", "parent"].includes(task.needs ?? "");

/** Returns the job's own task as it is afterwards. It may have landed first. */
export async function withdraw(
  run: Run,
  job: JobRecord,
  why: keyof typeof REASONS,
): Promise<TaskStatusDocument | null> {
  if (job.clone !== null) await forgetSubmissions(run, job.clone);
  const task = await taskOrNull(run.use, job.id);
  if (task === null || !await isOwnTask(run.cache, task, job)) return null;
  const isOpen = why === "dead" ? landsByItself(task) : isQueued(task) || task.needs !== null;
  if (hasLanded(task) || !isOpen) return task;
  await run.use((client) => client.cancel(task.ticket, { reason: REASONS[why] }));
  return await taskOrNull(run.use, job.id);
}

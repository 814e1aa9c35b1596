/**
 * Tasks whose branch was the origin's default one, and is gone. Git does not record a rename, so only the agent can say
 * that such a task belongs on the new default branch.
 */
import { spell } from "../../../advice/spell.ts";
import { AgentqError } from "../../../errors.ts";
import type { QueueView } from "./ledger/read.ts";
import { describeTask, wordsFor } from "./naming.ts";
import { isCalledOff, isOpen, type Task, type TaskQueue, tasksBelow } from "./task.ts";

/** @param view the queue that the task or submission is for */
export const hasLostBranch = (
  { isDefault, branch }: TaskQueue,
  { queue, snapshot }: QueueView,
): boolean =>
  isDefault === true && branch === queue.names.branchName && !queue.isDefault &&
  snapshot.tip === null;

/** The task of a stack that has to move first. */
export const lowestOpen = (tasks: readonly Task[], task: Task): Task =>
  tasksBelow(tasks, task).findLast((one) =>
    isOpen(one) && !isCalledOff(one) && one.branch === task.branch
  ) ?? task;

export function lostBranchError(
  tasks: readonly Task[],
  stranded: Task,
  code: "branch-unknown" | "earlier-work" = "branch-unknown",
): AgentqError {
  const task = lowestOpen(tasks, stranded);
  const command = spell("reopen", { branch: null }, ...wordsFor(task));
  const context = code === "earlier-work"
    ? "nothing was done, because the work below has to move first: "
    : "";
  return new AgentqError(
    code,
    `${context}${
      describeTask(task)
    } cannot land, because its branch ${task.branch} was renamed or deleted`,
    { hint: `To move it to the new default branch, run ${command}`, details: { command } },
  );
}

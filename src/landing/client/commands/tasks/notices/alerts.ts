/** What an agent learns about a task that it can repair before its ticket has a result. */
import { spell } from "../../../../../advice/spell.ts";
import { noteShown } from "../../../../clone/tasks/events.ts";
import { describeTask, wordsFor } from "../../../../clone/tasks/naming.ts";
import { alertOf, hasUntoldAlert, type Task } from "../../../../clone/tasks/task.ts";
import type { Context } from "../../../call/context.ts";
import { tasksOf } from "../../../call/tasks.ts";
import { ANY_BRANCH, ownTasks } from "../shared/find.ts";
import { reopenCommand } from "../wait/repair-offer.ts";

/** It holds no output of a check, so the hook may say it. */
export function describeAlert(task: Task): string {
  const reopen = reopenCommand(task);
  if (alertOf(task) === "stuck") {
    return `${describeTask(task)} no longer applies, and was not queued again. ` +
      `\`${reopen}\` sets your unfinished edits aside and shows why.`;
  }
  const status = spell("status", ANY_BRANCH, wordsFor(task)[1]);
  return `${describeTask(task)} has failed a check. That is unconfirmed, so it may still land. ` +
    `\`${status}\` shows the output. If the task is the cause, \`${reopen}\` begins the repair now.`;
}

/** Warns of the unconfirmed failures that the worktree's waiter has recorded, once each. */
export async function warnOfFailures(context: Context): Promise<void> {
  for (const task of ownTasks(context).filter(hasUntoldAlert)) {
    if (alertOf(task) !== "failing") continue;
    context.progress.warn(describeAlert(task));
    await noteShown(tasksOf(context), task, { of: "alert", alert: "failing" });
  }
}

/** Somebody else's cancel fails every `wait`, until the task's agent has given the task up too. */
import type { Context } from "../../../call/context.ts";
import { tasksOf } from "../../../call/tasks.ts";
import { isUnacknowledged, lastTicket, type Task } from "../../../../clone/tasks/task.ts";
import { ownTasks } from "../shared/find.ts";

/**
 * @param isLeft by default, those whose cancellation the agent has been shown
 * @returns the tasks that it has given up
 */
export async function acknowledgeCancelled(
  context: Context,
  isLeft = (task: Task): boolean => lastTicket(task).seen === true,
): Promise<Task[]> {
  const tasks = ownTasks(context).filter(isUnacknowledged).filter(isLeft);
  for (const { name } of tasks) await tasksOf(context).record(name, { kind: "given-up" });
  return tasks;
}

/** What text calls a ticket of this clone. It reads the clone's records, so it needs no request. */
import type { Queue } from "../../queue/chain/snapshot.ts";
import { taskOrTicketName } from "../../queue/chain/task-names.ts";
import { taskQueueOf } from "../../clone/tasks/events.ts";
import { shownNumber } from "../../clone/tasks/naming.ts";
import { findTasks, isInQueue } from "../../clone/tasks/task.ts";
import type { Context } from "./context.ts";
import { tasksOf } from "./tasks.ts";

/** Undefined if the clone has no record of the ticket, or its task has no number. */
export function ownTaskNumber(context: Context, queue: Queue, ticket: number): number | undefined {
  if (context.repositoryOrNull() === null) return undefined;
  const task = findTasks(tasksOf(context).list(), ticket)
    .find((one) => isInQueue(one, taskQueueOf(queue)));
  return task && shownNumber(task);
}

/** Such as `task 2`, or else `ticket 5`. */
export const ownTicketName = (context: Context, queue: Queue, ticket: number): string =>
  taskOrTicketName(ownTaskNumber(context, queue, ticket), ticket);

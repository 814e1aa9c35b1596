/** What text calls a ticket of this clone. It reads the clone's records, so it needs no request. */
import type { Queue } from "../../queue/chain/snapshot.ts";
import { taskOrTicketName } from "../../queue/chain/task-names.ts";
import { firstTicket } from "../../clone/tasks/naming.ts";
import { findTasks } from "../../clone/tasks/task.ts";
import type { Context } from "./context.ts";
import { tasksInQueue } from "./tasks.ts";

/** Undefined if the clone has no record of the ticket, or its task has no number. */
export function ownTaskNumber(context: Context, queue: Queue, ticket: number): number | undefined {
  const [task] = findTasks(tasksInQueue(context, queue), ticket);
  return task && firstTicket(task);
}

/** Such as `task 2`, or else `ticket 5`. */
export const ownTicketName = (context: Context, queue: Queue, ticket: number): string =>
  taskOrTicketName(ownTaskNumber(context, queue, ticket), ticket);

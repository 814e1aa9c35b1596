/** What text calls the tasks of tickets. For a ticket without a task, text names the ticket. */
import type { Ticket } from "./messages.ts";

export const taskNumberOf = ({ ticket, agentq }: Ticket): number | undefined =>
  agentq?.task === undefined ? undefined : agentq.follows?.first ?? ticket;

/** Such as `task 4`. One without a number goes by its ticket, or by the name of a clone's record, such as `t3`. */
export function taskOrTicketName(
  task: number | undefined,
  otherwise: number | string | null,
): string {
  if (task !== undefined) return `task ${task}`;
  return typeof otherwise === "string" ? otherwise : `ticket ${otherwise}`;
}

export const nameOfTicket = (message: Ticket): string =>
  taskOrTicketName(taskNumberOf(message), message.ticket);

/** Each task once, although it may have several tickets. Empty unless each ticket's task has a number. */
export function tasksOfTickets(tickets: readonly Ticket[]): { tasks?: number[] } {
  const tasks = tickets.flatMap((ticket) => taskNumberOf(ticket) ?? []);
  return tasks.length > 0 && tasks.length === tickets.length ? { tasks: [...new Set(tasks)] } : {};
}

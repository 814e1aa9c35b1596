/** What text calls the tasks of tickets. Below `requires` 0.7, a task has no number, so text names the ticket. */
import type { Ticket } from "./messages.ts";

export const taskNumberOf = ({ ticket, agentq }: Ticket): number | undefined =>
  agentq?.shared ? agentq.follows?.first ?? ticket : undefined;

export const taskOrTicketName = (task: number | undefined, ticket: number | null): string =>
  task === undefined ? `ticket ${ticket}` : `task ${task}`;

export const nameOfTicket = (message: Ticket): string =>
  taskOrTicketName(taskNumberOf(message), message.ticket);

/** Empty unless each ticket's task has a number. */
export function tasksOfTickets(tickets: readonly Ticket[]): { tasks?: number[] } {
  const tasks = tickets.flatMap((ticket) => taskNumberOf(ticket) ?? []);
  return tasks.length > 0 && tasks.length === tickets.length ? { tasks } : {};
}

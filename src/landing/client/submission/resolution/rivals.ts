/** Asks the queue about the ticket ahead that a resolution merges. */
import type { Context } from "../../call/context.ts";
import { type LandingSession, ticketEntry } from "../../call/session.ts";
import { findResult } from "../../../queue/chain/early.ts";
import { readControl } from "../../../queue/lease/control.ts";
import type { TicketEntry } from "../../../queue/chain/chain.ts";
import type { After } from "../../../queue/chain/message-schemas.ts";
import { nameOfTicket } from "../../../queue/chain/task-names.ts";
import { rivalsIn } from "../../../clone/tasks/alternatives.ts";

/** Whether the ticket has landed, or still waits. */
export async function mayLand(
  { signal }: Context,
  { queue, snapshot }: LandingSession,
  ticket: number,
): Promise<boolean> {
  const result = await findResult(queue, snapshot, ticket, signal);
  if (result) return Boolean(result.message.landed);
  return !(await readControl(queue, snapshot.lock, signal)).cancelled.includes(ticket);
}

export function entriesOf(
  context: Context,
  session: LandingSession,
  tickets: readonly number[],
): Promise<TicketEntry[]> {
  return Promise.all(tickets.map((one) => ticketEntry(context, session, one)));
}

/** Whether all the tickets that a resolution merges have landed. */
export async function haveLanded(
  { signal }: Context,
  { queue, snapshot }: LandingSession,
  after: readonly After[] | undefined,
): Promise<boolean> {
  for (const { ticket } of rivalsIn(after)) {
    if (!(await findResult(queue, snapshot, ticket, signal))?.message.landed) return false;
  }
  return true;
}

/** Such as `task 3 and task 5`. */
export async function namesOfRivals(
  context: Context,
  session: LandingSession,
  after: readonly After[] | undefined,
): Promise<string> {
  const entries = await entriesOf(context, session, rivalsIn(after).map(({ ticket }) => ticket));
  return [...new Set(entries.map(({ message }) => nameOfTicket(message)))].join(" and ");
}

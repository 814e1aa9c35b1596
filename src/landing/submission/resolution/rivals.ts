/** Asks the queue about the ticket ahead that a resolution merges. */
import type { Context } from "../../call/context.ts";
import type { LandingSession } from "../../call/session.ts";
import { findResult } from "../../chain/early.ts";
import { readControl } from "../../lease/control.ts";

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

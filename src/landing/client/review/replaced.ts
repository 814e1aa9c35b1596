/** A decision counts only for the last ticket of a task. */
import { spell } from "../../../advice/spell.ts";
import { AgentqError } from "../../../errors.ts";
import type { Queue, Snapshot } from "../../chain/snapshot.ts";
import { successorOf } from "../../reports/open-tasks.ts";

/** @throws `ticket-replaced` if the same work has a later ticket, other than this ticket's approval */
export async function assertNotReplaced(
  queue: Queue,
  snapshot: Snapshot,
  ticket: number,
  signal: AbortSignal,
): Promise<void> {
  const { message } = await queue.chains.find("queue", snapshot.queue!, ticket, signal);
  const later = await successorOf(queue, snapshot, message, signal);
  if (later === null || later.agentq?.approved?.ticket === ticket) return;
  throw new AgentqError(
    "ticket-replaced",
    `ticket ${ticket} was replaced by ticket ${later.ticket}`,
    {
      hint: `To see that one, run ${spell("show", later.ticket)}`,
      details: { ticket: later.ticket },
    },
  );
}

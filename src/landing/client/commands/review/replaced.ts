/** A decision counts only for the last ticket of a task. */
import { spell } from "../../../../advice/spell.ts";
import { AgentqError } from "../../../../errors.ts";
import type { Queue, Snapshot } from "../../../queue/chain/snapshot.ts";
import { newestTicket } from "../../../clone/tasks/ledger/derive.ts";
import { readSince } from "../../../clone/tasks/ledger/recall.ts";

/** @throws `ticket-replaced` if the same work has a later ticket, other than this ticket's approval */
export async function assertNotReplaced(
  queue: Queue,
  snapshot: Snapshot,
  ticket: number,
  signal: AbortSignal,
): Promise<void> {
  const task = (await readSince({ queue, snapshot }, [ticket], { state: null, signal }))
    .taskOf(ticket)!;
  const newest = task.carrier ?? newestTicket(task);
  if (newest === ticket) return;
  const { message: later } = await queue.chains.find("queue", snapshot.queue!, newest, signal);
  if (later.agentq?.approved?.ticket === ticket) return;
  throw new AgentqError(
    "ticket-replaced",
    `ticket ${ticket} was replaced by ticket ${later.ticket}`,
    {
      hint: `To see that one, run ${spell("show", later.ticket)}`,
      details: { ticket: later.ticket },
    },
  );
}

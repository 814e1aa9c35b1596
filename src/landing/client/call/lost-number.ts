/** Keeps a number that this clone was given before the queue was wiped from standing for another task. */
import { spell } from "../../../advice/spell.ts";
import { AgentqError } from "../../../errors.ts";
import type { QueueView } from "../../clone/tasks/ledger/read.ts";
import { quoteTitle, ticketNumbers } from "../../clone/tasks/naming.ts";
import { isAnothers } from "../../clone/tasks/numbers.ts";
import { isOpen, lastTicket, type Task } from "../../clone/tasks/task.ts";
import type { Context } from "./context.ts";
import { tasksInQueue } from "./tasks.ts";
import { shortOid } from "../../../git/objects/oid.ts";

/** The number stands if the clone has had no such ticket, or has been given the number again. @throws `ticket-unknown` */
export async function assertNumberStands(
  context: Context,
  view: QueueView,
  ticket: number,
): Promise<void> {
  const holders = tasksInQueue(context, view.queue).filter((task) =>
    [...ticketNumbers(task), ...task.lostNumbers ?? []].includes(ticket)
  );
  for (const task of holders) if (!await isAnothers(view, task, ticket, context.signal)) return;
  if (holders.length > 0) throw lostNumber(holders.at(-1)!, ticket);
}

export function lostNumber(task: Task, ticket: number): AgentqError {
  const { candidate, landed } = lastTicket(task);
  const byName = (command: "reopen" | "abandon"): string =>
    spell(command, task.name, { branch: null });
  const hint = [
    ...isOpen(task)
      ? [
        `To go on with your task, run ${byName("reopen")}`,
        `To give it up, run ${byName("abandon")}`,
      ]
      : [],
    ...landed ? [`Your task landed as commit ${shortOid(landed)}.`] : [],
    `To see the other submission, run ${spell("show", ticket)}`,
    "Only if you mean that one, repeat this command in a fresh clone.",
  ].join("\n");
  return new AgentqError(
    "ticket-unknown",
    `ticket ${ticket} now belongs to another submission: the queue has lost ${
      quoteTitle(task.title)
    }, which had that number`,
    { hint, details: { ticket, candidate, lost: true } },
  );
}

/** Finds a task by any of its ticket numbers, with the origin alone. */
import type { Flags } from "../../../../advice/command.ts";
import type { Context } from "../../call/context.ts";
import { assertNumberStands } from "../../call/lost-number.ts";
import { stateOrNull, ticketEntry } from "../../call/session.ts";
import { numberOf } from "../../../queue/chain/chain.ts";
import { findResult } from "../../../queue/chain/early.ts";
import type { Queue } from "../../../queue/chain/snapshot.ts";
import { readControl } from "../../../queue/lease/control.ts";
import { originalOf } from "../../../clone/tasks/alternatives.ts";
import type { Ledger, SharedTask } from "../../../clone/tasks/ledger/derive.ts";
import type { Reader } from "../../../clone/tasks/ledger/document.ts";
import type { LedgerOptions, QueueView } from "../../../clone/tasks/ledger/read.ts";
import type { Recalled, Selection } from "../../../clone/tasks/ledger/recall.ts";
import { readDeclared } from "../../../clone/inventory/declared.ts";
import { listTasks } from "../../call/tasks.ts";

const ledgerOptionsOf = (context: Context): LedgerOptions => ({
  state: stateOrNull(context),
  signal: context.signal,
});

/** The unfinished tasks, and the selected ones. */
export async function ledgerFrom(
  context: Context,
  view: QueueView,
  selection: Selection = {},
): Promise<Recalled> {
  const { readLedger } = await import("../../../clone/tasks/ledger/recall.ts");
  return await readLedger(view, { ...selection, ...ledgerOptionsOf(context) });
}

/** See `readSince`. */
export async function ledgerSince(
  context: Context,
  view: QueueView,
  ticket: number,
): Promise<Ledger> {
  const { readSince } = await import("../../../clone/tasks/ledger/recall.ts");
  return await readSince(view, [ticket], ledgerOptionsOf(context));
}

export const readerOf = (context: Context, queue: Queue): Reader => ({
  branch: queue.names.branchName,
  flags: flagsForNumbers(context, queue),
  now: Date.now(),
});

/** The task of a ticket, with its tickets from that one on. Its `needs` may lack what is known of its parent. */
export async function taskOfTicket(
  context: Context,
  view: QueueView,
  ticket: number,
): Promise<SharedTask | undefined> {
  if (ticket > numberOf(view.snapshot.queue)) return undefined;
  const entry = await ticketEntry(context, view, ticket);
  const from = originalOf({ ticket, after: entry.message.agentq?.after })!;
  return (await ledgerSince(context, view, from)).taskOf(ticket);
}

/**
 * The ticket that says what has become of a ticket's task. One without a task stands for itself.
 * @param followsCarrier for a number that the caller has named: another task's ticket counts if it carries the commits
 * @throws `ticket-unknown` if that number is from before the queue was wiped
 */
export async function currentTicket(
  context: Context,
  view: QueueView,
  ticket: number,
  { followsCarrier = false } = {},
): Promise<number> {
  const { queue, snapshot } = view;
  const { signal } = context;
  if (followsCarrier) await assertNumberStands(context, view, ticket);
  if (ticket >= numberOf(snapshot.queue)) return ticket;
  const result = await findResult(queue, snapshot, ticket, signal);
  const hasStopped = result
    ? !result.message.landed
    : (await readControl(queue, snapshot.lock, signal)).cancelled.includes(ticket);
  const task = hasStopped && await taskOfTicket(context, view, ticket);
  if (!task || task.row.task === undefined) return ticket;
  return followsCarrier ? task.carrier ?? task.last.ticket : task.last.ticket;
}

/** The flags of a command that names one of this queue's tasks by its number. */
export function flagsForNumbers(context: Context, { names, isDefault }: Queue): Flags {
  const clone = context.repositoryOrNull();
  const tasks = listTasks(context);
  const isOnLine = clone !== null && readDeclared(clone, context.remote).line !== null;
  return isDefault && !isOnLine && tasks.every((task) => task.isDefault)
    ? {}
    : { branch: names.branchName };
}

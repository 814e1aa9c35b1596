/** Brings another clone's task into this one, with its stack. */
import { spell } from "../../../../advice/spell.ts";
import { AgentqError } from "../../../../errors.ts";
import type { Oid } from "../../../../git/types.ts";
import type { Context } from "../../call/context.ts";
import { type LandingSession, printableRemote, ticketEntry } from "../../call/session.ts";
import { tasksOf } from "../../call/tasks.ts";
import { numberOf } from "../../../queue/chain/chain.ts";
import { readDecisions } from "../../../queue/chain/decision-log.ts";
import { isClosing } from "../../../queue/chain/decisions.ts";
import { unknownTicket } from "../../../queue/chain/snapshot.ts";
import { importTask, recordOfShared, stackAround } from "../../../clone/tasks/import.ts";
import { union } from "../../../clone/tasks/inherit.ts";
import type { Ledger, SharedTask } from "../../../clone/tasks/ledger/derive.ts";
import type { QueueView } from "../../../clone/tasks/ledger/read.ts";
import { refreshTasks } from "../../../clone/tasks/refresh.ts";
import { inMemory } from "../../../clone/tasks/store.ts";
import type { Task } from "../../../clone/tasks/task.ts";
import { deepenToForks } from "../../../queue/objects/deepen.ts";
import { ledgerFrom } from "./lookup.ts";

/** The unfinished tasks, and the task of a ticket. @throws `ticket-unknown` */
export async function findInLedger(
  context: Context,
  view: QueueView,
  ticket: number,
): Promise<{ ledger: Ledger; task: SharedTask }> {
  const { snapshot } = view;
  if (ticket > numberOf(snapshot.queue)) throw unknownTicket(ticket, snapshot);
  const { message } = await ticketEntry(context, view, ticket);
  const below = message.agentq?.after?.map((one) => one.ticket) ?? [];
  const ledger = await ledgerFrom(context, view, { tickets: [ticket, ...below] });
  const task = ledger.taskOf(ticket);
  if (task === undefined) throw unknownTicket(ticket, snapshot);
  return { ledger, task };
}

/** Returns the record of the task. @throws `object-missing` if its commit was purged */
export async function importStack(
  context: Context,
  session: LandingSession,
  ledger: Ledger,
  task: SharedTask,
): Promise<Task> {
  const { signal } = context;
  const { origin, queue, snapshot: { tip } } = session;
  const store = tasksOf(context);
  const isPurged = ({ row, last }: SharedTask): boolean => row.candidate !== last.candidate;
  if (isPurged(task) && !recordOfShared(store, queue, task)) {
    throw new AgentqError(
      "object-missing",
      `the commits of task ${task.number} were purged from the origin`,
      {
        hint: `Only the clone that made them can submit them again. To give the task up, run ${
          spell("cancel", task.number, { reason: "Purged" })
        }`,
      },
    );
  }
  const stack = stackAround(ledger, task).filter((one) => !isPurged(one));
  const commits = union(...stack.map(({ rows }) => rows.map(({ candidate }) => candidate)));
  if (tip !== null) await deepenToForks(store.clone, origin, { tip, commits }, signal);
  const view = { ...session, remote: printableRemote(context) };
  const names: string[] = [];
  for (const one of stack) names.push((await importTask(store, view, one, signal)).name);
  await refreshTasks(store, session, signal, ({ name }) => names.includes(name));
  return recordOfShared(store, queue, task)!;
}

/** The record of a task that is over. A cancelled one is not stored, because `--revive` would need its commits. */
export function importWithoutCommits(
  context: Context,
  session: LandingSession,
  task: SharedTask,
): Promise<Task> {
  const store = task.state === "landed"
    ? { ...tasksOf(context), isCopy: true }
    : inMemory(tasksOf(context));
  return importTask(store, { ...session, remote: printableRemote(context) }, task, context.signal);
}

/** Records the ended or sent-back tasks that had one of these commits, so that a clone which got them by git cannot revive them. */
export async function importCancelled(
  context: Context,
  session: LandingSession,
  commits: readonly Oid[],
): Promise<void> {
  const { decisions } = await readDecisions(session.queue, session.snapshot, context.signal, "all");
  for (const { ticket, candidate } of decisions.filter(isClosing)) {
    if (!commits.includes(candidate) || ticket > numberOf(session.snapshot.queue)) continue;
    const { ledger, task } = await findInLedger(context, session, ticket);
    if ((task.state === "closed" || task.last.needsChanges) && task.row.task !== undefined) {
      await importStack(context, session, ledger, task);
    }
  }
}

/** Lets `submit --replace N` continue a task that has stopped. A ticket that still waits is only cancelled. */
export async function importReplaced(
  context: Context,
  session: LandingSession,
  ticket: number,
): Promise<void> {
  if (session.snapshot.queue === null) return;
  const { ledger, task } = await findInLedger(context, session, ticket);
  // `cancel` records a decision. A cancellation without one is that of `--replace`, which admits its request twice.
  const isReplaced = task.state === "closed" && task.last.closed === undefined;
  const needsNoRepair = isReplaced || task.state === "waiting" || task.state === "landed";
  if (task.row.task !== undefined && !(needsNoRepair && task.last.ticket === ticket)) {
    await importStack(context, session, ledger, task);
  }
}

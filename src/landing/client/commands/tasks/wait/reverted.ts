/**
 * Finds the reverts of a worktree's landed tasks that its agent has yet to learn of. The queue or a commit's message must
 * have recorded them. Each search of the queue goes on where the last `wait` has stopped, so it reads only the new tickets.
 */
import { isAgentqError } from "../../../../../errors.ts";
import { commitsBetween } from "../../../../../git/history/history.ts";
import type { Oid } from "../../../../../git/types.ts";
import { revertRecordsIn } from "../../../../../merge/gate/reverts.ts";
import { noteShown } from "../../../../clone/tasks/events.ts";
import type { SharedTask } from "../../../../clone/tasks/ledger/derive.ts";
import type { QueueView } from "../../../../clone/tasks/ledger/read.ts";
import { firstUnreadTicket, isWatched } from "../../../../clone/tasks/revert-watch.ts";
import { findTasks, lastTicket, type Task } from "../../../../clone/tasks/task.ts";
import { summaryOf } from "../../../../integrate/provenance/commits.ts";
import { revertOf } from "../../../../integrate/provenance/reverts.ts";
import { readingTip } from "../../../../queue/objects/read-tip.ts";
import { numberOf, type TicketEntry } from "../../../../queue/chain/chain.ts";
import { CHECKPOINT_EVERY } from "../../../../queue/chain/names.ts";
import { ticketsFrom } from "../../../../queue/chain/read-ahead.ts";
import type { TaskSummary } from "../../../../reports/worktrees/schemas.ts";
import { type Queues, summarizeTask } from "../../../../reports/worktrees/tasks.ts";
import type { Context } from "../../../call/context.ts";
import { unlessFailed } from "../../../call/optional.ts";
import { stateOrNull, worktreeName } from "../../../call/session.ts";
import { tasksInQueue, tasksOf } from "../../../call/tasks.ts";

export interface Reverted {
  readonly task: Task;
  readonly revert: SharedTask;
}

/** @param tasks the watched tasks of one worktree in this queue */
export async function unreportedReverts(
  context: Context,
  view: QueueView,
  tasks: readonly Task[],
): Promise<Reverted[]> {
  const unread = firstUnreadTicket(tasks) ?? view.snapshot.next;
  const startOf = (task: Task): number =>
    lastTicket(task).seen ? unread : lastTicket(task).ticket! + 1;
  if (!await mayHaveReverts(context, view, Math.min(...tasks.map(startOf)))) return [];
  const inQueue = tasksInQueue(context, view.queue).filter((task) => !task.imported);
  return (await revertsInEffect(context, view, tasks)).filter(({ task, revert }) => {
    const { seen, revertWatch } = lastTicket(task);
    const isKnown = seen && revertWatch?.known === revert.last.ticket;
    const isOwn = findTasks(inQueue, revert.number).some((one) => one.worktree === task.worktree);
    return revert.last.ticket >= startOf(task) && !isKnown && !isOwn;
  });
}

/** The reverts that `git revert` has made of these watched tasks, and that their records do not know of. */
export async function revertsByGit(
  context: Context,
  { queue, snapshot: { tip } }: QueueView,
  tasks: readonly Task[],
): Promise<{ task: Task; commit: Oid }[]> {
  const landedOf = (task: Task): Oid => lastTicket(task).landed!;
  const earlier = tasks.filter((task) => landedOf(task) !== tip)
    .sort((a, b) => lastTicket(a).ticket! - lastTicket(b).ticket!);
  if (tip === null) return [];
  const place = { clone: context.repository(), signal: context.signal };
  // A purge may have taken the oldest landings off the origin.
  for (const [index, oldest] of earlier.entries()) {
    const found = await readingTip(queue.origin, tip, place, (objects) => {
      const records = commitsBetween(objects, landedOf(oldest), tip)
        .flatMap((oid) => revertRecordsIn(summaryOf(objects, oid).message));
      return earlier.slice(index).flatMap((task) => {
        const revert = records.some(({ named }) => landedOf(task).startsWith(named)) &&
          revertOf(objects, tip, landedOf(task));
        const isNews = revert && !revert.isByAgentq &&
          revert.commit !== lastTicket(task).revertWatch?.commit;
        return isNews ? { task, commit: revert.commit } : [];
      });
    }).catch((error) => isAgentqError(error, "object-missing") ? null : Promise.reject(error));
    if (found) return found;
  }
  return [];
}

/** If the landing is this worktree's, its revert is no longer news for `wait`. */
export async function noteRevertShown(
  context: Context,
  view: QueueView,
  ticket: number,
): Promise<void> {
  const own = findTasks(tasksInQueue(context, view.queue), ticket).filter((task) =>
    task.worktree === worktreeName(context) && isWatched(task)
  );
  await unlessFailed(context, null, async () => {
    for (const { task, revert } of await revertsInEffect(context, view, own)) {
      await noteShown(tasksOf(context), task, { of: "revert", by: revert.last.ticket });
    }
  });
}

/** False if no ticket from this number on belongs to a revert. */
async function mayHaveReverts(
  { signal }: Context,
  { queue, snapshot }: QueueView,
  from: number,
): Promise<boolean> {
  const count = numberOf(snapshot.queue) + 1 - from;
  if (count <= 0) return false;
  // The ledger can skip a long range.
  if (count > CHECKPOINT_EVERY) return true;
  const isRevert = (entry: TicketEntry): boolean => entry.message.agentq?.reverts !== undefined;
  const entries = await ticketsFrom(queue, snapshot, from, count, signal);
  if (entries.some(isRevert)) return true;
  // A task's later tickets need not repeat what it reverts.
  const earlier = entries.flatMap(({ message }) => message.agentq?.follows?.first ?? [])
    .filter((first) => first < from)
    .map((first) => queue.chains.find("queue", snapshot.queue!, first, signal));
  return (await Promise.all(earlier)).some(isRevert);
}

/** Those of the watched tasks that are reverted, and whose work has not come back since. */
export async function revertsInEffect(
  context: Context,
  view: QueueView,
  tasks: readonly Task[],
): Promise<Reverted[]> {
  const { snapshot } = view;
  const tickets = tasks.map((task) => lastTicket(task).ticket!)
    .filter((ticket) => ticket < numberOf(snapshot.queue));
  if (tickets.length === 0) return [];
  const { readSince } = await import("../../../../clone/tasks/ledger/recall.ts");
  const { revertInEffect } = await import("../../../../clone/tasks/ledger/document.ts");
  const { signal } = context;
  const ledger = await readSince(view, tickets, { state: stateOrNull(context), signal });
  const found: Reverted[] = [];
  for (const task of tasks) {
    const { ticket, landed } = lastTicket(task);
    const shared = ledger.taskOf(ticket!);
    const revert = shared && shared.last.landed === landed && revertInEffect(ledger, shared);
    if (revert && await isStillUndone(context, view, ticket!)) found.push({ task, revert });
  }
  return found;
}

/** An ordinary task may have restored the work, which only the branch shows. */
async function isStillUndone(context: Context, view: QueueView, ticket: number): Promise<boolean> {
  const { howUndone } = await import("../../../submission/conclude/standing.ts");
  const { landingOfTicket } = await import("../../../submission/sharing/on-branch.ts");
  const session = { ...view, origin: view.queue.origin, lastTip: () => view.snapshot.tip };
  const landing = await landingOfTicket(context, session, ticket);
  const undone = landing && await howUndone(context, session, landing, true);
  return Boolean(undone?.commit);
}

/** Runs one of the searches above on each queue in which some of a worktree's tasks have landed. */
export async function summarizeReverts(
  context: Context,
  queues: Queues,
  tasks: readonly Task[],
  search: typeof unreportedReverts,
): Promise<TaskSummary[]> {
  const watched = tasks.filter((task) => isWatched(task) && queues.has(task));
  const found: Reverted[] = [];
  for (const branch of new Set(watched.map((task) => task.branch))) {
    const landed = watched.filter((task) => task.branch === branch);
    const inQueue = async () => await search(context, await queues.of(branch), landed);
    // The origin may be out of reach, or the branch of an old task may be gone. A later call searches again.
    found.push(...await unlessFailed(context, [], inQueue));
  }
  return found.map(({ task, revert: { number, rows: [first] } }) => ({
    ...summarizeTask(task),
    state: "reverted",
    reason: `by task ${number}${first!.author ? ` of ${first!.author}` : ""}`,
  }));
}

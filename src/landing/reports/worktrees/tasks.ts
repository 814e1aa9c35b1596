/** Reads the current state of a clone's tasks without recording anything. */
import type { QueueView } from "../../clone/tasks/ledger/read.ts";
import { WITHDRAWAL } from "../../queue/chain/decisions.ts";
import { REASONS } from "../../queue/chain/reasons.ts";
import { openQueue } from "../../queue/chain/snapshot.ts";
import { taskQueueOf } from "../../clone/tasks/events.ts";
import { firstTicket } from "../../clone/tasks/naming.ts";
import { mayChange, refreshTasks } from "../../clone/tasks/refresh.ts";
import { inMemory, type TaskStore } from "../../clone/tasks/store.ts";
import {
  awaitsApproval,
  isCalledOff,
  isInQueue,
  isOpen,
  lastTicket,
  type Task,
  taskState,
} from "../../clone/tasks/task.ts";
import type { TaskSummary } from "./schemas.ts";

/** The queues of one origin and namespace. Each is read once. */
export interface Queues {
  readonly first: QueueView;
  /** Null stands for the default branch. */
  of(branch: string | null): Promise<QueueView>;
  has(task: Task): boolean;
}

export function queuesBeside(first: QueueView, signal: AbortSignal): Queues {
  const { origin, names: { namespace, branchName }, isDefault } = first.queue;
  const opened = new Map<string | null, QueueView>([[branchName, first]]);
  if (isDefault) opened.set(null, first);
  return {
    first,
    has: (task) => isInQueue(task, { ...taskQueueOf(first.queue), branch: task.branch }),
    async of(branch) {
      if (!opened.has(branch)) {
        opened.set(branch, await openQueue(origin, { namespace, branch, signal }));
      }
      return opened.get(branch)!;
    },
  };
}

/** All tasks of the clone. The wanted ones are up to date, unless they are for another origin. */
export async function currentTasks(
  store: TaskStore,
  queues: Queues,
  signal: AbortSignal,
  isWanted: (task: Task) => boolean = () => true,
): Promise<Task[]> {
  const copy = inMemory(store);
  // This only finds the tasks that know the queue under another URL.
  await refreshTasks(copy, queues.first, signal, () => false);
  const open = copy.list().filter((task) => isWanted(task) && isOpen(task) && queues.has(task));
  for (const branch of new Set(open.map((task) => task.branch))) {
    await refreshTasks(
      copy,
      await queues.of(branch),
      signal,
      (task) => isWanted(task) && mayChange(task),
    );
  }
  return copy.list();
}

export function summarizeTask(task: Task): TaskSummary {
  const { name, title, branch } = task;
  const { ticket, reason, closed = null, needsChanges } = lastTicket(task);
  const summary = {
    name,
    number: firstTicket(task),
    ...(task.flags.key !== undefined && { key: task.flags.key }),
    title,
    branch,
    state: taskState(task),
    ticket,
    reason: null,
  };
  if (summary.state !== "refused" && summary.state !== "blocked") return summary;
  if (awaitsApproval(task)) return { ...summary, state: "needs approval" };
  if (isCalledOff(task)) {
    return { ...summary, state: "cancelled", reason: closed };
  }
  if (needsChanges) return { ...summary, reason: closed };
  return { ...summary, reason: closed || reason === REASONS.cancelled ? WITHDRAWAL : reason };
}

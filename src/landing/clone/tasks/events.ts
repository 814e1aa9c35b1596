/** Records what happens to a task after its submit: results from the queue, and the agent's decisions. */
import { isAncestor } from "../../../git/history/history.ts";
import type { Oid } from "../../../git/types.ts";
import type { ResultEntry } from "../../queue/chain/chain.ts";
import type { Queue } from "../../queue/chain/snapshot.ts";
import { hasKey } from "./apply.ts";
import type { TaskStore } from "./store.ts";
import type { Notice, Result, TaskEvent, TicketKey } from "./task-event.ts";
import { isInQueue, lastTicket, type Task, type TaskQueue, tasksBelow, taskState } from "./task.ts";

export const taskQueueOf = (
  { origin, remote, names, isDefault }: Pick<Queue, "origin" | "remote" | "names" | "isDefault">,
): TaskQueue => ({
  remote,
  url: origin.url,
  namespace: names.namespace,
  branch: names.branchName,
  isDefault,
});

/** Notes what the agent has been shown about the task's last ticket. */
export async function noteShown(store: TaskStore, task: Task, notice: Notice): Promise<void> {
  await store.record(task.name, { kind: "shown", key: lastTicket(task), notice });
}

export async function markSeen(store: TaskStore, task: Task): Promise<void> {
  const { reason, seen } = lastTicket(task);
  if (reason !== null && !seen) await noteShown(store, task, { of: "result" });
}

/** Records the event of a ticket, if that belongs to a task of this clone. */
export async function recordForTicket(
  store: TaskStore,
  queue: TaskQueue,
  event: Extract<TaskEvent, { key: TicketKey }>,
): Promise<void> {
  const { key } = event;
  const hasLanded = event.kind === "result-read" && event.result.is === "landed";
  const tasks = store.list().filter((task) => isInQueue(task, queue));
  for (const task of tasks.filter(({ tickets }) => tickets.some((one) => hasKey(one, key)))) {
    if (hasLanded) await noteIncluded(store, tasksBelow(tasks, task), key.candidate!);
    await store.record(task.name, event);
  }
}

export async function recordResult(
  store: TaskStore,
  queue: TaskQueue,
  { message }: ResultEntry,
): Promise<void> {
  const { landed, reason, files, agentq } = message;
  const result: Result = landed
    ? { is: "landed", commit: landed }
    : { is: "refused", reason, files, wasBranchBroken: Boolean(agentq?.broken) };
  await recordForTicket(store, queue, { kind: "result-read", key: message, result });
}

/** Where the branch does not keep tasks apart, a ticket also lands the refused tasks below it. */
export async function noteIncluded(
  store: TaskStore,
  below: readonly Task[],
  landed: Oid,
): Promise<void> {
  const { objects } = store.clone;
  for (const { name, head } of below.filter((task) => taskState(task) !== "landed")) {
    if (!objects.has(head) || !objects.has(landed) || !isAncestor(objects, head, landed)) continue;
    await store.record(name, { kind: "included", head });
  }
}

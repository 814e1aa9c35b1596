/** Records what happens to a task after its submit: results from the queue, and the agent's decisions. */
import { isAncestor } from "../../../git/history/history.ts";
import type { Oid } from "../../../git/types.ts";
import type { ResultEntry } from "../../queue/chain/chain.ts";
import { REASONS } from "../../queue/chain/reasons.ts";
import type { Queue } from "../../queue/chain/snapshot.ts";
import type { TaskStore } from "./store.ts";
import {
  type Attempt,
  isInQueue,
  lastTicket,
  type Task,
  type TaskQueue,
  tasksBelow,
  taskState,
  withDueResolution,
} from "./task.ts";

interface Key {
  readonly ticket: number | null;
  readonly candidate?: Oid;
}

const isSame = (one: Attempt, { ticket, candidate = one.candidate }: Key): boolean =>
  one.ticket === ticket && one.candidate === candidate;

export const taskQueueOf = (
  { origin, remote, names, isDefault }: Pick<Queue, "origin" | "remote" | "names" | "isDefault">,
): TaskQueue => ({
  remote,
  url: origin.url,
  namespace: names.namespace,
  branch: names.branchName,
  isDefault,
});

/** Null takes the mark away, as when a `reopen` is aborted. */
export function markTask(
  store: TaskStore,
  name: string,
  mark: "reopened" | "given-up" | null,
): Promise<Task | null> {
  return store.update(name, (task) => ({ ...task, mark: mark ?? undefined }));
}

/** Notes that the agent has been shown the result of the task's last ticket. */
export async function markSeen(store: TaskStore, task: Task): Promise<void> {
  const last = lastTicket(task);
  if (last.reason !== null && !last.seen) await updateTicket(store, task, last, { seen: true });
}

/**
 * Notes how far the queue was searched for reverts, or which revert of the task's landing was noticed.
 * @param isNews the agent has yet to be shown that revert
 */
export async function noteRevertWatch(
  store: TaskStore,
  { name }: Task,
  watch: NonNullable<Attempt["revertWatch"]>,
  { isNews = false } = {},
): Promise<void> {
  await store.update(name, (task) => {
    const last = lastTicket(task);
    // Another process may have reported it meanwhile.
    const seen = isNews && last.revertWatch?.known !== watch.known ? false : last.seen;
    const changed = { ...last, seen, revertWatch: { ...last.revertWatch, ...watch } };
    return { ...task, tickets: task.tickets.map((one) => isSame(one, last) ? changed : one) };
  });
}

export async function updateTicket(
  store: TaskStore,
  { name }: Task,
  key: Key,
  news: Partial<Attempt>,
): Promise<void> {
  await store.update(name, (task) => {
    const tickets = task.tickets.map((one) => isSame(one, key) ? { ...one, ...news } : one);
    const changed = { ...task, tickets };
    return taskState(changed) === "refused" ? withDueResolution(changed) : changed;
  });
}

/** Notes how a submission ended, if it belongs to a task of this clone. */
export async function noteOutcome(
  store: TaskStore,
  queue: TaskQueue,
  key: Key,
  outcome: Partial<Attempt>,
): Promise<void> {
  const tasks = store.list().filter((task) => isInQueue(task, queue));
  for (const task of tasks.filter(({ tickets }) => tickets.some((one) => isSame(one, key)))) {
    if (outcome.landed) await noteIncluded(store, tasksBelow(tasks, task), key.candidate!);
    await updateTicket(store, task, key, outcome);
  }
}

export function outcomeOf(
  { message: { landed, reason, files, agentq } }: ResultEntry,
): Partial<Attempt> {
  return landed
    ? { reason: REASONS.landed, landed }
    : { reason, files, ...(agentq?.broken && { branchWasBroken: true }) };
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
    await store.update(name, (task) => task.head === head ? { ...task, mark: "included" } : task);
  }
}

/** Records what happens to a task after its submit: results from the queue, and the agent's decisions. */
import { isAncestor } from "../../git/history/history.ts";
import type { Oid } from "../../git/types.ts";
import { numberOf, type ResultEntry } from "../chain/chain.ts";
import { describeClosing } from "../chain/decision-text.ts";
import { decisionOn } from "../chain/decisions.ts";
import { findResult } from "../chain/early.ts";
import { isBehindGap } from "../chain/messages.ts";
import { ticketsFrom } from "../chain/read-ahead.ts";
import { REASONS } from "../chain/reasons.ts";
import type { Queue, Snapshot } from "../chain/snapshot.ts";
import { readControl } from "../lease/control.ts";
import { alternativesIn } from "./alternatives.ts";
import type { TaskStore } from "./store.ts";
import {
  type Attempt,
  isInQueue,
  isOnBranch,
  isOpen,
  lastTicket,
  type Task,
  type TaskQueue,
  tasksBelow,
  taskState,
  withDueResolution,
} from "./task.ts";

/** How many tickets are searched for one whose submit was killed during the push. */
const MAX_SEARCHED = 1024;

interface Key {
  readonly ticket: number | null;
  readonly candidate?: Oid;
}

const isSame = (one: Attempt, { ticket, candidate = one.candidate }: Key): boolean =>
  one.ticket === ticket && one.candidate === candidate;

export const taskQueueOf = (
  { origin, names, isDefault }: Pick<Queue, "origin" | "names" | "isDefault">,
): TaskQueue => ({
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
async function noteIncluded(store: TaskStore, below: readonly Task[], landed: Oid): Promise<void> {
  const { objects } = store.clone;
  for (const { name, head } of below.filter((task) => taskState(task) !== "landed")) {
    if (!objects.has(head) || !objects.has(landed) || !isAncestor(objects, head, landed)) continue;
    await store.update(name, (task) => task.head === head ? { ...task, mark: "included" } : task);
  }
}

/**
 * Reads the results and cancellations that this clone has not noted yet, and returns the tasks of the queue.
 * @param isWanted limits the tasks that the origin is asked about
 */
export async function refreshTasks(
  store: TaskStore,
  { queue, snapshot }: { readonly queue: Queue; readonly snapshot: Snapshot },
  signal?: AbortSignal,
  isWanted: (task: Task) => boolean = () => true,
): Promise<Task[]> {
  const place = taskQueueOf(queue);
  const list = (): Task[] => store.list().filter((task) => isInQueue(task, place));
  const ifGap = (error: unknown) => isBehindGap(error) ? null : Promise.reject(error);
  let cancelled: readonly number[] | undefined;

  async function findTicket({ id }: Task, { since, candidate }: Attempt): Promise<number | null> {
    if (since === undefined || since > numberOf(snapshot.queue)) return null;
    const count = Math.min(MAX_SEARCHED, numberOf(snapshot.queue) + 1 - since);
    const tickets = await ticketsFrom(queue, snapshot, since, count, signal).catch(ifGap);
    return tickets?.map(({ message }) => message)
      .find((one) => one.agentq?.task === id && one.candidate === candidate)?.ticket ?? null;
  }

  async function newsOf(task: Task, attempt: Attempt): Promise<Partial<Attempt> | null> {
    const ticket = attempt.ticket ?? await findTicket(task, attempt);
    if (ticket === null) return null;
    const result = await findResult(queue, snapshot, ticket, signal).catch(ifGap);
    if (result !== null) {
      // A queue that was restored from a backup gives the number to another ticket.
      const isAnothers = result.message.landed && result.message.candidate !== attempt.candidate;
      return { ticket, ...isAnothers ? { reason: REASONS.lost } : outcomeOf(result) };
    }
    cancelled ??= (await readControl(queue, snapshot.lock, signal)).cancelled;
    if (cancelled.includes(ticket)) return { ticket, reason: REASONS.cancelled };
    return attempt.ticket === null ? { ticket } : null;
  }

  async function newlyMerged({ after, merged }: Attempt): Promise<Attempt["merged"]> {
    if (!after || merged) return undefined;
    const landings = [];
    for (const { ticket, commit } of after.filter(({ original }) => original !== undefined)) {
      const result = await findResult(queue, snapshot, ticket, signal).catch(ifGap);
      if (!result?.message.landed) return undefined;
      landings.push({ candidate: commit, landed: result.message.landed });
    }
    return landings;
  }

  const tasks = list();
  let hasNews = false;
  for (const task of tasks.filter(isWanted)) {
    for (const attempt of isOpen(task) ? alternativesIn(task.tickets) : []) {
      const merged = await newlyMerged(attempt);
      if (merged === undefined) continue;
      await updateTicket(store, task, attempt, { merged });
      hasNews = true;
    }
    for (const attempt of task.tickets.filter(({ reason }) => reason === null)) {
      const news = await newsOf(task, attempt);
      if (news === null) continue;
      if (news.landed) await noteIncluded(store, tasksBelow(list(), task), attempt.candidate);
      await updateTicket(store, task, attempt, news);
      hasNews = true;
    }
  }
  const current = hasNews ? list() : tasks;
  // The ticket of an approval may have its result already.
  const hasDecisions = await noteDecisions(
    store,
    { queue, snapshot },
    current.filter(isWanted),
    signal,
  );
  return hasDecisions ? await refreshTasks(store, { queue, snapshot }, signal, isWanted) : current;
}

/** Notes which refused tasks were approved, declined or given up in any clone. Returns whether there were any. */
async function noteDecisions(
  store: TaskStore,
  { queue, snapshot }: { readonly queue: Queue; readonly snapshot: Snapshot },
  tasks: readonly Task[],
  signal?: AbortSignal,
): Promise<boolean> {
  let hasNews = false;
  for (const task of tasks) {
    const last = lastTicket(task);
    const { ticket, candidate, base, reason, closed } = last;
    if (ticket === null || reason === null || closed || isOnBranch(last)) continue;
    if (taskState(task) === "given-up" && reason !== REASONS.approval) continue;
    const decision = await decisionOn(queue, snapshot, { ticket, candidate }, signal);
    if (decision === null) continue;
    hasNews = true;
    await store.update(task.name, (now) => {
      if (!isSame(lastTicket(now), last) || lastTicket(now).closed) return now;
      const tickets = decision.kind === "approved"
        ? [...now.tickets, { ticket: decision.as, candidate, base, reason: null }]
        : now.tickets.with(now.tickets.indexOf(lastTicket(now)), {
          ...last,
          closed: describeClosing(decision),
          seen: false,
        });
      return { ...now, tickets };
    });
  }
  return hasNews;
}

/** Brings a clone's records up to date with the ledger. The origin wins wherever the two differ. */
import { numberOf } from "../../queue/chain/chain.ts";
import { findResult, hasResult } from "../../queue/chain/early.ts";
import { REASONS } from "../../queue/chain/reasons.ts";
import { readControl } from "../../queue/lease/control.ts";
import { isSameOrigin } from "../../queue/objects/same-origin.ts";
import { alternativesIn } from "./alternatives.ts";
import { noteIncluded, recordResult, taskQueueOf } from "./events.ts";
import { matchTickets } from "./apply-refresh.ts";
import type { Ledger, SharedTask } from "./ledger/derive.ts";
import type { QueueView } from "./ledger/read.ts";
import type { TicketRow } from "./ledger/rows.ts";
import type { TaskStore } from "./store.ts";
import {
  type Attempt,
  isForBranchOf,
  isInQueue,
  isOnBranch,
  isOpen,
  isUnacknowledged,
  lastTicket,
  type Task,
  tasksBelow,
  taskState,
} from "./task.ts";

/**
 * Returns the tasks of the queue. The origin is asked only about those that may have changed.
 * @param isWanted selects the tasks to ask about. By default, those that are known to be over are left out.
 */
export async function refreshTasks(
  store: TaskStore,
  view: QueueView,
  signal?: AbortSignal,
  isWanted: (task: Task) => boolean = mayChange,
): Promise<Task[]> {
  const { queue, snapshot } = view;
  const place = taskQueueOf(queue);
  const list = (): Task[] => store.list().filter((task) => isInQueue(task, place));
  const tasks = await withMovedTasks(store, view, signal);
  const unsettled = tasks.filter((task) =>
    isWanted(task) && (taskState(task) !== "landed" || hasWaitingTicket(task))
  );
  if (unsettled.length === 0) return tasks;

  const { cancelled } = await readControl(queue, snapshot.lock, signal);
  const stillWaits = ({ ticket, after }: Attempt): boolean =>
    ticket !== null && !after && !hasResult(snapshot, ticket) && !cancelled.includes(ticket);
  const stale: Task[] = [];
  let hasNews = false;
  for (const task of unsettled) {
    if (
      currentTickets(task).every(stillWaits) ||
      Math.min(...openQuestions(task)) > numberOf(snapshot.queue)
    ) continue;
    hasNews = true;
    if (!await noteLanding(store, view, task, signal)) stale.push(task);
  }
  if (stale.length > 0) {
    const { readSince } = await import("./ledger/recall.ts");
    const tickets = stale.flatMap(openQuestions);
    // A push that succeeded unnoticed can have given any later number.
    const unnoted = stale.flatMap(currentTickets).flatMap(({ ticket, since }) =>
      ticket === null ? since ?? [] : []
    );
    const from = unnoted.length > 0 ? Math.min(...unnoted) : undefined;
    const ledger = await readSince(view, tickets, { from, state: store.state, signal });
    for (const task of stale) await copyFromLedger(store, view, ledger, task, signal);
  }
  return hasNews ? list() : tasks;
}

const hasWaitingTicket = ({ tickets }: Task): boolean =>
  tickets.some(({ reason }) => reason === null);

/** A person can still approve a ticket that only this clone knows to be given up. */
export function mayChange(task: Task): boolean {
  const { reason, closed } = lastTicket(task);
  return isOpen(task) || hasWaitingTicket(task) || isUnacknowledged(task) ||
    reason === REASONS.approval && !closed;
}

/** The newest alternatives that were queued, and whatever has no result. */
function currentTickets({ tickets }: Task): Attempt[] {
  const queued = tickets.filter(({ ticket }) => ticket !== null);
  const newest = queued.length > 0 ? alternativesIn(queued) : [];
  return tickets.filter((one) => one.reason === null || newest.includes(one));
}

/** Only these tickets, and later ones, can change what the record says. */
const openQuestions = (task: Task): number[] =>
  currentTickets(task).flatMap(({ ticket, since = Infinity, after = [] }) => [
    ticket ?? since,
    ...after.map((one) => one.ticket),
  ]);

/** Most tasks land with the ticket that the clone knows, which one result shows. */
async function noteLanding(
  store: TaskStore,
  { queue, snapshot }: QueueView,
  task: Task,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  const [only, other] = currentTickets(task);
  if (other || only!.ticket === null || only!.reason !== null) return false;
  const result = await findResult(queue, snapshot, only!.ticket, signal);
  if (!result?.message.landed || result.message.candidate !== only!.candidate) return false;
  await recordResult(store, task, result);
  return true;
}

/** The tasks of the queue, after those that were submitted to it under another URL have got the new one. */
async function withMovedTasks(
  store: TaskStore,
  { queue, snapshot }: QueueView,
  signal: AbortSignal | undefined,
): Promise<Task[]> {
  const place = taskQueueOf(queue);
  async function hasTicket({ ticket, candidate }: Attempt, { id }: Task): Promise<boolean> {
    if (ticket === null || ticket > numberOf(snapshot.queue)) return false;
    const entry = await queue.chains.find("queue", snapshot.queue!, ticket, signal);
    const task = entry.message.agentq?.task;
    return task === undefined ? entry.message.candidate === candidate : task === id;
  }

  const tasks: Task[] = [];
  for (const task of store.list().filter((one) => isForBranchOf(one, place))) {
    const isKnown = isInQueue(task, place);
    if (isSameOrigin(task.url, place.url) || taskState(task) === "landed") {
      if (isKnown) tasks.push(task);
      continue;
    }
    const last = task.tickets.findLast(({ ticket }) => ticket !== null);
    const isHere = last !== undefined && await hasTicket(last, task);
    if (!isHere && !isKnown) continue;
    const to = { is: "origin", url: place.url, remote: place.remote, hasQueue: isHere } as const;
    const moved = await store.record(task.name, { kind: "moved", to });
    if (moved) tasks.push(moved);
  }
  return tasks;
}

async function copyFromLedger(
  store: TaskStore,
  view: QueueView,
  ledger: Ledger,
  task: Task,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { queue, snapshot } = view;
  const shared = sharedTaskOf(ledger, task);
  const derived = shared?.tickets ?? [];
  const refused = shared?.result && !shared.result.landed &&
    !task.tickets.some(({ ticket, files }) => ticket === shared.last.ticket && files) &&
    await findResult(queue, snapshot, shared.last.ticket, signal);
  const isNewVersion = shared &&
    matchTickets(task, derived).unseen.some(({ candidate }) =>
      !task.tickets.some((one) => one.candidate === candidate)
    );
  const version = isNewVersion &&
    await (await import("./import.ts")).versionOf(store, view, shared, signal);

  const isIncluded = shared?.state === "landed" && !isOnBranch(shared.last);
  const updated = await store.record(task.name, {
    kind: "refreshed",
    tickets: derived,
    ticketAt: (number) => ledger.taskOf(number)?.tickets.find(({ ticket }) => ticket === number),
    refusal: refused ? { ticket: numberOf(refused), files: refused.message.files ?? [] } : null,
    version: version || null,
    includedTicket: isIncluded ? shared.last.ticket : null,
  });
  if (updated && lastTicket(updated).landed) {
    await noteIncluded(store, tasksBelow(store.list(), updated), lastTicket(updated).candidate);
  }
}

/** A task that was adopted from an earlier version has tickets without its id. */
export function sharedTaskOf({ tasks }: Pick<Ledger, "tasks">, task: Task): SharedTask | undefined {
  const isOwn = ({ ticket, candidate, task: id }: TicketRow): boolean =>
    id === undefined
      ? task.tickets.some((one) => one.ticket === ticket && one.candidate === candidate)
      : id === task.id;
  return tasks.findLast(({ rows }) => rows.some(isOwn));
}

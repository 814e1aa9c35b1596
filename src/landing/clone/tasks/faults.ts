/** Records why a task has not reached the origin. That decides whether `wait` may send it again. */
import { type AgentqError, isAgentqError } from "../../../errors.ts";
import { retryAfterMs } from "../../../git/transport/protocol/again.ts";
import type { Oid } from "../../../git/types.ts";
import { isContentRefusal } from "../../queue/chain/content-refusal.ts";
import { isOfConnection } from "../../queue/chain/passing-refusal.ts";
import type { SubmissionRecord } from "../outbox/record.ts";
import { recordForTicket } from "./events.ts";
import type { TaskStore } from "./store.ts";
import type { Fault } from "./task-event.ts";
import {
  isInQueue,
  lastTicket,
  type Task,
  type TaskQueue,
  taskState,
  unlandedLine,
} from "./task.ts";

const MAX_MESSAGE = 300;

export const faultOf = (task: Task): Fault | undefined =>
  taskState(task) === "unqueued" ? lastTicket(task).fault : undefined;

export const isTransient = (fault: Fault | undefined): boolean =>
  fault?.kind === "throttled" || fault?.kind === "transient";

/** Whether only a transient fault has kept the task from the queue. */
export const isDelayed = (task: Task): boolean =>
  isTransient(faultOf(task)) && !lastTicket(task).replaced;

/** For a task that its agent no longer wants as it was recorded. It needs no origin, which may still be down. */
export async function stopRedelivery(store: TaskStore, task: Task): Promise<void> {
  if (!isDelayed(task)) return;
  const cause = { ...faultOf(task)!, kind: "other" } as const;
  await store.record(task.name, { kind: "undelivered", key: lastTicket(task), cause });
}

function kindOf(error: AgentqError): Fault["kind"] {
  const { code, details } = error;
  if (code === "task-cancelled") return "cancelled";
  if (isContentRefusal(error)) return "rejected";
  if (details?.status === 429 || details?.rateLimited || retryAfterMs(error)) return "throttled";
  return code === "push-unknown" || isOfConnection(error) ? "transient" : "other";
}

export function faultFrom(error: AgentqError, now: number): Fault {
  const [pause, command] = [retryAfterMs(error), error.details?.command];
  return {
    kind: kindOf(error),
    message: error.message.replace(/\s+/g, " ").slice(0, MAX_MESSAGE),
    retryAt: pause ? now + pause : undefined,
    command: typeof command === "string" ? command : undefined,
  };
}

/** Notes a failed delivery on the candidate's task, if it has one. An interruption says nothing about the origin. */
export async function noteFault(
  store: TaskStore,
  queue: TaskQueue,
  candidate: Oid,
  error: unknown,
  signal: AbortSignal,
): Promise<void> {
  if (!isAgentqError(error) || signal.aborted) return;
  try {
    const { unsent } = error.details ?? {};
    const below = typeof unsent === "string" ? store.get(unsent) : null;
    const cause = below && isDelayed(below) ? faultOf(below)! : faultFrom(error, Date.now());
    const key = { ticket: null, candidate };
    await recordForTicket(store, queue, { kind: "undelivered", key, cause });
  } catch (failure) {
    // The caller reports the error of the delivery, which matters more.
    if (!isAgentqError(failure)) throw failure;
  }
}

/** Whether the origin has rejected commits of a saved submission, or has asked for a pause that still lasts. */
export function isHeldBack(tasks: readonly Task[], record: SubmissionRecord): boolean {
  const task = tasks.find(({ id }) => id === record.task);
  if (task === undefined) return false;
  const isRejected = (one: Task): boolean =>
    lastTicket(one).ticket === null && lastTicket(one).fault?.kind === "rejected";
  // `reopen` leaves a submission in the outbox if it is held back.
  return task.mark !== undefined && lastTicket(task).fault !== undefined ||
    unlandedLine(tasks, task).some(isRejected) ||
    tasks.some((one) => isInQueue(one, task) && (faultOf(one)?.retryAt ?? 0) > Date.now());
}

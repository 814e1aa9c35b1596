/** Reads what `wait` has to know about one queue. */
import type { Call } from "../../../call/options.ts";
import {
  cloneHere,
  type LandingSession,
  outboxOrNull,
  worktreeName,
} from "../../../call/session.ts";
import { tasksOf } from "../../../call/tasks.ts";
import { readClaims, type RepairClaim } from "../../../../queue/chain/claims.ts";
import { findResult, hasResult } from "../../../../queue/chain/early.ts";
import { type Result } from "../../../../queue/chain/messages.ts";
import { ticketsFrom } from "../../../../queue/chain/read-ahead.ts";
import { isOwn } from "../../../../clone/outbox/matching.ts";
import type { SubmissionRecord } from "../../../../clone/outbox/record.ts";
import { rivalClaim } from "../../../submission/sharing/claims.ts";
import { failedRevertsAmong } from "../../../submission/sharing/failed-reverts.ts";
import { taskQueueOf } from "../../../../clone/tasks/events.ts";
import {
  fateOf,
  isCalledOff,
  isInQueue,
  isOnBranch,
  isOpen,
  isUnacknowledged,
  lastTicket,
  type Task,
  taskState,
  unsettledRepairs,
} from "../../../../clone/tasks/task.ts";
import { followedTasks, ownTasks, type QueueAddress, queueKey } from "../shared/find.ts";
import { nextStep, type QueueFacts, type Step } from "../../../../clone/tasks/next-step.ts";
import { openTaskQueue } from "../shared/withdraw.ts";
import { hasLostBranch } from "../../../../clone/tasks/renamed.ts";
import type { Item } from "./view.ts";

export interface Survey extends Pick<QueueFacts, "urgent"> {
  readonly address: QueueAddress;
  readonly call: Call<unknown>;
  readonly session: LandingSession;
  /** In the order of their tickets. A landing that has not been reported is one to `tell`. */
  readonly items: readonly Item[];
  /** One machine alone has found the tip broken, and no repair waits. */
  readonly isStranded: boolean;
}

/** How many waiting tickets are searched for an urgent one. */
const MAX_SEARCHED = 256;

/** The worktree's tasks that are open, or whose landing is news. */
const pendingTasks = (context: Call<unknown>): Task[] =>
  followedTasks(context).filter((task) =>
    isOpen(task) ||
    isOnBranch(lastTicket(task)) &&
      (!lastTicket(task).seen ||
        task.worktree === worktreeName(context) && unsettledRepairs(task).length > 0)
  );

/** The worktree's unfinished submissions that belong to no task. */
async function looseRecords(context: Call<unknown>): Promise<SubmissionRecord[]> {
  const known = new Set(
    tasksOf(context).list().flatMap(({ tickets }) => tickets.map(({ candidate }) => candidate)),
  );
  const here = cloneHere(context);
  return (await (await outboxOrNull(context))?.list() ?? []).filter((record) =>
    record.task === undefined && !known.has(record.candidate) && isOwn(record, here) &&
    (record.worktree ?? null) === worktreeName(context)
  );
}

/** The queues in which the worktree has work. Another process may add one at any time. */
export async function pendingQueues(context: Call<unknown>): Promise<QueueAddress[]> {
  // Somebody may have revived a cancelled task.
  const cancelled = ownTasks(context).filter(isUnacknowledged);
  const pending = [...pendingTasks(context), ...cancelled, ...await looseRecords(context)];
  return [...new Map(pending.map((one) => [queueKey(one), one])).values()];
}

/** Opening the queue also sends its saved submissions, and brings the tasks' records up to date. */
export async function surveyQueue(call: Call<unknown>, address: QueueAddress): Promise<Survey> {
  const key = queueKey(address);
  const session = await openTaskQueue(call);
  const place = taskQueueOf(session.queue);
  const tasks = pendingTasks(call).filter((task) =>
    queueKey(task) === key || isInQueue(task, place)
  );
  const facts = await readFacts(call, session, tasks);
  const isStranded = facts.urgent === undefined &&
    [...facts.refusals.values()].some(({ tip, agentq }) =>
      tip === facts.tip && agentq?.broken?.failedOn.length === 1
    );
  const items: Item[] = [];
  for (const task of tasks) {
    const { ticket } = lastTicket(task);
    if (isOpen(task) && !isCalledOff(task) && hasLostBranch(task, session)) {
      items.push({ task, ticket, step: { do: "tell" }, mustMove: true });
      continue;
    }
    const step: Step = isOpen(task) ? nextStep(task, facts) : { do: "tell" };
    items.push({ task, ticket, step });
  }
  for (
    const { ticket } of (await looseRecords(call)).filter((record) => queueKey(record) === key)
  ) {
    const isWaiting = ticket !== null && !hasResult(session.snapshot, ticket);
    items.push({ task: null, ticket, step: { do: isWaiting ? "follow" : "tell" } });
  }
  return {
    address,
    call,
    session,
    isStranded,
    urgent: facts.urgent,
    items: items.sort((a, b) => (a.ticket ?? -1) - (b.ticket ?? -1)),
  };
}

export async function readFacts(
  call: Call<unknown>,
  { queue, snapshot }: LandingSession,
  own: readonly Task[],
): Promise<QueueFacts> {
  const { signal } = call;
  const refusals = new Map<string, Result>();
  for (const task of own.filter((one) => taskState(one) === "refused")) {
    const { ticket } = lastTicket(task);
    const result = ticket !== null && await findResult(queue, snapshot, ticket, signal);
    if (result) refusals.set(task.name, result.message);
  }
  const isBroken = [...refusals.values()].some(({ agentq }) => agentq?.broken);
  const count = Math.min(MAX_SEARCHED, (snapshot.queue?.message.ticket ?? -1) + 1 - snapshot.next);
  const waiting = isBroken && count > 0
    ? await ticketsFrom(queue, snapshot, snapshot.next, count, signal)
    : [];
  const urgent = waiting.find(({ message }) =>
    message.agentq?.urgent && !hasResult(snapshot, message.ticket)
  )?.message.ticket;
  const taken = new Map<string, RepairClaim>();
  for (
    const task of own.filter((one) => ["refused", "blocked"].includes(fateOf(lastTicket(one))))
  ) {
    const claim = rivalClaim(call, await readClaims(queue, snapshot, signal), task);
    if (claim) taken.set(task.name, claim);
  }
  return {
    tasks: tasksOf(call).list(),
    taken,
    failedReverts: await failedRevertsAmong(call, { queue, snapshot }, own.filter(isOpen)),
    refusals,
    tip: snapshot.tip,
    now: Date.now(),
    urgent,
  };
}

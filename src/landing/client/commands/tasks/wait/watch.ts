/** Drives the queues of a worktree's tasks, all at once, until one of them has news. */
import { systemClock } from "../../../../../platform/clock.ts";
import { type Context, derive } from "../../../call/context.ts";
import type { Call } from "../../../call/options.ts";
import { hasResult } from "../../../../queue/chain/early.ts";
import { readSnapshot, type Snapshot } from "../../../../queue/chain/snapshot.ts";
import { firstTicket } from "../../../../clone/tasks/naming.ts";
import { lastTicket, type Task } from "../../../../clone/tasks/task.ts";
import type { Doubt } from "../../../../lander/train/watch-failure.ts";
import { run as waitForOne } from "../../wait.ts";
import type { ResultDocument } from "../../../../reports/documents/schemas.ts";
import { withQueueFlags } from "../shared/find.ts";
import { isFailureDue } from "./repair-offer.ts";
import type { Survey } from "./survey.ts";
import type { Waiting } from "./view.ts";

type Options = Parameters<typeof waitForOne>[1];

/** How often a queue is read while it has nothing to land, in seconds. */
const IDLE_POLL = 5;

/** `wait` with a ticket. Its records stay unless `report` returns true. */
export function waitOn(
  { call }: Survey,
  ticket: number,
  options: Options,
  report: Call<ResultDocument>["report"],
): Promise<ResultDocument> {
  const asked = { ...options, offersReopen: true };
  const inner = derive(call, { rateLimitWaitMs: options.waitTimeout * 1000 });
  return withQueueFlags(call, () => waitForOne(inner, asked, ticket, report));
}

/** Lands tickets until a new survey may differ. Returns those that still wait. */
export async function untilNews(
  context: Context,
  surveys: readonly Survey[],
  options: Options,
  forewarns: boolean,
): Promise<Waiting[]> {
  const deadline = systemClock.monotonic() + options.waitTimeout * 1000;
  const ended = new AbortController();
  const signal = AbortSignal.any([context.signal, ended.signal]);
  const watch = { options, forewarns, deadline, signal, ended: ended.signal };
  const active = surveys.filter(({ items }) =>
    items.some(({ step }) => step.do === "follow" || step.do === "park")
  );
  const watches = active.map((survey) => watchQueue(survey, watch).finally(() => ended.abort()));
  await Promise.allSettled(watches);
  context.signal.throwIfAborted();
  return (await Promise.all(watches)).flat();
}

interface Watch {
  readonly options: Options;
  readonly forewarns: boolean;
  /** On the monotonic clock. */
  readonly deadline: number;
  /** Aborts when the watch of any queue has returned. */
  readonly ended: AbortSignal;
  /** Aborts then too, and when the call is stopped. */
  readonly signal: AbortSignal;
}

async function watchQueue(survey: Survey, watch: Watch): Promise<Waiting[]> {
  const { options, forewarns, deadline, signal, ended } = watch;
  const secondsLeft = (): number => Math.max(0, deadline - systemClock.monotonic()) / 1000;
  const { items, session: { snapshot: before } } = survey;
  const tickets = items.flatMap(({ step, ticket }) => step.do === "follow" ? ticket! : []);
  const ownTasks = items.filter(({ step }) => step.do === "follow").map(({ ticket, task }) => ({
    ticket: ticket!,
    task: task ? firstTicket(task) : undefined,
  }));
  const parked = items.flatMap(({ step }) => step.do === "park" ? step : []);
  const stopsAt = (now: Snapshot): boolean =>
    ended.aborted || tickets.slice(1).some((ticket) => hasResult(now, ticket)) ||
    parked.some(({ until = Infinity }) =>
      now.tip !== before.tip || now.decisionsHead !== before.decisionsHead ||
      now.claimsHead !== before.claimsHead || Date.now() >= until
    );
  // Nobody else may be landing the repair that the parked tasks wait for.
  const ticket = tickets[0] ?? survey.urgent;
  if (ticket === undefined) {
    await untilChange(survey, options, signal, stopsAt);
    return [];
  }
  const untold = new Map(
    items.flatMap(({ step, ticket, task }) =>
      forewarns && step.do === "follow" && task && !lastTicket(task).forewarned
        ? [[ticket!, task] as const]
        : []
    ),
  );
  // The wait turns to whichever ticket has become a suspect, which lands those ahead of it too.
  for (let followed = ticket;;) {
    let failing: Task | null = null;
    let next = followed;
    const isOver = (now: Snapshot, doubt?: Doubt, suspects: readonly number[] = []): boolean => {
      const task = untold.get(followed);
      if (doubt && task && isFailureDue(doubt, tickets)) failing = task;
      if (failing || stopsAt(now) || followed !== ticket && hasResult(now, ticket)) return true;
      next = suspects.find((one) => untold.has(one)) ?? followed;
      return next !== followed;
    };
    const result = await waitOn(
      survey,
      followed,
      { ...options, waitTimeout: secondsLeft(), stopsAt: isOver, ownTasks },
      () => Promise.resolve(false),
    );
    if (result.outcome !== "queued" || tickets.length === 0) return [];
    if (next === followed || secondsLeft() === 0) return [{ result, failing }];
    followed = next;
  }
}

/** Polls a queue in which the worktree has no ticket. */
export async function untilChange(
  { session: { queue, snapshot } }: Pick<Survey, "session">,
  { waitTimeout, poll = IDLE_POLL }: Options,
  signal: AbortSignal,
  stopsAt: (snapshot: Snapshot) => boolean,
): Promise<void> {
  const deadline = systemClock.monotonic() + waitTimeout * 1000;
  try {
    while (systemClock.monotonic() < deadline) {
      await systemClock.sleep(Math.min(poll * 1000, deadline - systemClock.monotonic()), signal);
      const now = await readSnapshot(queue, signal);
      if (stopsAt(now) || now.queueHead !== snapshot.queueHead) return;
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

/** Drives the queues of a worktree's tasks, all at once, until one of them has news. */
import { systemClock } from "../../../platform/clock.ts";
import type { Context } from "../../call/context.ts";
import type { Call } from "../../call/options.ts";
import { hasResult } from "../../chain/early.ts";
import { readSnapshot, type Snapshot } from "../../chain/snapshot.ts";
import { lastTicket, type Task } from "../../tasks/task.ts";
import type { Doubt } from "../../train/watch-failure.ts";
import { run as waitForOne } from "../wait.ts";
import type { ResultDocument } from "../../schemas.ts";
import { withQueueFlags } from "./find.ts";
import type { Survey } from "./survey.ts";

type Options = Parameters<typeof waitForOne>[1];

/** How often a queue is read while it has nothing to land, in seconds. */
const IDLE_POLL = 5;

/** An agent's tool shows output only at the end, so an unconfirmed failure ends the call this long after its run began. */
const FOREWARN_AFTER_MS = 30_000;

export interface Waiting {
  readonly result: ResultDocument;
  /** The task, if the call should end to show the result's unconfirmed failure. */
  readonly failing: Task | null;
}

/** `wait` with a ticket. Its records stay unless `report` returns true. */
export function waitOn(
  { call }: Survey,
  ticket: number,
  options: Options,
  report: Call<ResultDocument>["report"],
): Promise<ResultDocument> {
  const inner: Call<ResultDocument> = Object.assign(Object.create(call), { report });
  return withQueueFlags(call, () => waitForOne(inner, { ...options, offersReopen: true }, ticket));
}

/** Lands tickets until a new survey may differ. Returns those that still wait. */
export async function untilNews(
  context: Context,
  surveys: readonly Survey[],
  options: Options,
  forewarns: boolean,
): Promise<Waiting[]> {
  const ended = new AbortController();
  const signal = AbortSignal.any([context.signal, ended.signal]);
  async function watch(survey: Survey): Promise<Waiting[]> {
    const { items, session: { snapshot: before } } = survey;
    const tickets = items.flatMap(({ step, ticket }) => step.do === "follow" ? ticket! : []);
    const parked = items.flatMap(({ step }) => step.do === "park" ? step : []);
    const stopsAt = (now: Snapshot): boolean =>
      ended.signal.aborted || tickets.slice(1).some((ticket) => hasResult(now, ticket)) ||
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
    const task = items.find((item) => item.ticket === ticket)?.task;
    let failing: Task | null = null;
    function isFailing(doubt?: Doubt): boolean {
      if (!forewarns || !task || lastTicket(task).forewarned || !doubt) return false;
      // Until the other task has landed, `reopen` would show nothing to fix.
      if (doubt.involved?.awaitsOther) return false;
      const { first, last, ageMs } = doubt;
      const own = tickets.filter((one) => first <= one && one <= last);
      if (ageMs >= FOREWARN_AFTER_MS && own.length > last - first) failing = task;
      return failing !== null;
    }
    const result = await waitOn(
      survey,
      ticket,
      { ...options, stopsAt: (now, doubt) => isFailing(doubt) || stopsAt(now) },
      () => Promise.resolve(false),
    );
    return result.outcome === "queued" && tickets.length > 0 ? [{ result, failing }] : [];
  }
  const active = surveys.filter(({ items }) =>
    items.some(({ step }) => step.do === "follow" || step.do === "park")
  );
  const watches = active.map((survey) => watch(survey).finally(() => ended.abort()));
  await Promise.allSettled(watches);
  context.signal.throwIfAborted();
  return (await Promise.all(watches)).flat();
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

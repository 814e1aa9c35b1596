/**
 * `wait` without a ticket: follows the worktree's tasks, and drives the queues of all their branches at once.
 *
 *   observe ─▶ decide ─▶ perform ─▶ a task needs the agent, none is left, or the time is up ─▶ report
 *      ▲                    │
 *      └────────────────────┘
 *
 * wait/decide.ts has the rules. A call leaves no state of its own, and a refusal is reported each time until the task
 * is repaired or given up.
 */
import * as z from "zod/mini";
import { DEFAULTS } from "../../../../../advice/command.ts";
import { systemClock } from "../../../../../platform/clock.ts";
import { isOpen, lastTicket } from "../../../../clone/tasks/task.ts";
import { isOrphaned } from "../../../../clone/tasks/worktree-id.ts";
import { createDeliveryLimit } from "../../../call/delivery-limit.ts";
import { type Call, flag, seconds, waitOptions } from "../../../call/options.ts";
import { worktreeName } from "../../../call/session.ts";
import { tasksOf } from "../../../call/tasks.ts";
import { relayWaiterWarnings } from "../../../submission/background/warnings.ts";
import { recoverUpdate } from "../../../submission/conclude/update-clone.ts";
import { createRedelivery } from "./delayed.ts";
import { recoverTasks } from "../shared/recover.ts";
import type { WaitDocument } from "../shared/schemas.ts";
import { decide } from "./decide.ts";
import { newRound, observe, type WaitState } from "./observe.ts";
import { perform } from "./perform.ts";
import { silenceAfter } from "./silence.ts";
import { derive, type OriginUse } from "../../../call/context.ts";

export const OPTIONS = z.extend(waitOptions, {
  waitTimeout: z.optional(seconds(0)),
  all: flag,
  leaveUnsubmitted: flag,
});

type Given = z.output<typeof OPTIONS>;
export type Options = Given & { readonly waitTimeout: number; readonly hasTimeout: boolean };

const DEFAULT_TIMEOUT = Number(DEFAULTS.waitTimeout);

export const COLLECTS_WARNINGS = true;

export const originUse = ({ all, waitTimeout = DEFAULT_TIMEOUT }: Given): OriginUse => ({
  onlyReads: true,
  rateLimitWaitMs: all ? waitTimeout * 1000 : 0,
  silenceLimit: silenceAfter(waitTimeout),
});

export async function run(call: Call<WaitDocument>, given: Given): Promise<WaitDocument> {
  const { waitTimeout = DEFAULT_TIMEOUT } = given;
  const options = { ...given, waitTimeout, hasTimeout: given.waitTimeout !== undefined };
  const { warnings } = call;
  relayWaiterWarnings(call);
  recoverUpdate(call);
  await recoverTasks(call);
  const deadline = systemClock.monotonic() + options.waitTimeout * 1000;
  const context = derive(call, { deliveryLimit: createDeliveryLimit(deadline) });
  if (!options.all) return await waitForOwn(context, options, deadline, { warnings, results: [] });
  const { waitForAll } = await import("./wait-all.ts");
  const { document } = await waitForAll(context, options, warnings);
  const coversOwnWork = document.outcome === "done" && context.repositoryOrNull() !== null;
  if (coversOwnWork) return await waitForOwn(context, options, deadline, document);
  await context.report(document);
  return document;
}

/** @param earlier what the call has to report so far */
async function waitForOwn(
  context: Call<WaitDocument>,
  options: Options,
  deadline: number,
  earlier: WaitState["earlier"],
): Promise<WaitDocument> {
  await adoptOrphans(context);
  const state: WaitState = {
    context,
    options,
    deadline,
    earlier,
    redelivery: createRedelivery(context as Call<unknown>, deadline),
    calls: new Map(),
    requeued: new Set(),
    landings: [],
    waiting: [],
    round: newRound({ isFirst: true }),
  };
  for (;;) {
    const document = await perform(state, decide(observe(state)));
    if (document) return document;
  }
}

/** The main worktree takes on what a removed one has left without learning its result. */
async function adoptOrphans(context: Call<WaitDocument>): Promise<void> {
  if (worktreeName(context) !== null) return;
  const store = tasksOf(context);
  for (const task of store.list()) {
    const isUnseen = isOpen(task) && !lastTicket(task).seen;
    if (!isUnseen || !isOrphaned(store.clone.commonDir, task)) continue;
    await store.record(task.name, { kind: "moved", to: { is: "worktree", worktree: null } });
  }
}

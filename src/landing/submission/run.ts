/**
 * The one path from a commit to its result.
 *
 *     prepare ─▶ admit ─▶ deliver ─▶ await ─▶ conclude
 *                 ▲ ▲        │                   │
 *                 │ └ saved ─┘ offline           │ a conflict was repaired
 *                 └──────────────────────────────┘
 *
 * `submit` and `revert` start at prepare, `flush` and labels at admit, and `wait` at await. `try` takes the first two
 * steps. Delivery takes only the value that admission returns, so no route can skip a check.
 */
import type { Call } from "../call/options.ts";
import { warnOnceInto } from "../call/session.ts";
import { hasResult } from "../chain/early.ts";
import type { ResultDocument } from "../schemas.ts";
import { participantId } from "../submit/participant.ts";
import { admit } from "./admit/mod.ts";
import { awaitResult, type Waiter, withWaiter } from "./await.ts";
import { conclude, reportRepeat } from "./conclude/mod.ts";
import { deliver, saveForLater } from "./deliver/mod.ts";
import { withdrawReplaced } from "./deliver/withdraw.ts";
import { openTarget } from "./prepare/target.ts";
import type { Pipeline, PipelineOptions, Prepared, Queued } from "./types.ts";

export function createPipeline(
  context: Call<ResultDocument>,
  options: PipelineOptions,
  warnings: string[] = [],
): Pipeline {
  const budget = { left: options.waitTimeout * 1000 };
  context.rateLimitWaitMs = options.noWait ? 0 : budget.left;
  const warn = warnOnceInto(context, warnings);
  const tries = { merges: 0, regenerations: 0 };
  return { context, options, me: participantId(), budget, warnings, warn, tries };
}

/** Takes a prepared request through the other steps, and reports what became of it. */
export async function runSubmit(pipeline: Pipeline, prepared: Prepared): Promise<ResultDocument> {
  const { admission, unreachable } = await openTarget(pipeline, prepared);
  const repeat = await reportRepeat(pipeline, admission, prepared);
  if (repeat) return repeat;

  const admitted = await withdrawReplaced(await admit(admission, prepared.request));
  if (unreachable) return await saveForLater(pipeline, admitted, unreachable);
  const repeatOfCopy = admitted.isCopy &&
    await reportRepeat(pipeline, admitted.admission, admitted);
  if (repeatOfCopy) return repeatOfCopy;

  return await withWaiter(pipeline, admitted.admission.session!, async (waiter) => {
    const delivery = await deliver(pipeline, admitted, prepared, waiter.reservation);
    if ("failure" in delivery) return await saveForLater(pipeline, admitted, delivery.failure);
    return await followTicket(pipeline, delivery, waiter);
  });
}

/** Waits for a ticket and reports its result, or submits the repair of its conflict. */
export async function followTicket(
  pipeline: Pipeline,
  queued: Queued,
  waiter: Waiter,
): Promise<ResultDocument> {
  const next = hasResult(queued.session.snapshot, queued.ticket)
    ? await (await import("./approval.ts")).followApproval(pipeline, queued)
    : queued;
  const awaited = next === null
    ? { result: null, waitsFor: "waiting for a person's approval" }
    : await awaitResult(pipeline, next, waiter);
  const end = await conclude(pipeline, next ?? queued, awaited);
  return "repair" in end ? await runSubmit(pipeline, end.repair) : end.document;
}

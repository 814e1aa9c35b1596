/** Queues a request, waits for the result, and queues it again if the refusal can be repaired. */
import { AgentqError, isAgentqError } from "../../errors.ts";
import { systemClock } from "../../platform/clock.ts";
import { numberOf, type ResultEntry } from "../chain/chain.ts";
import { findResult, hasResult } from "../chain/early.ts";
import { REASONS } from "../chain/reasons.ts";
import { readSnapshot } from "../chain/snapshot.ts";
import { documentOfCancelled, documentOfQueued, withWarnings } from "../documents.ts";
import type { SubmitRequest } from "../outbox/request.ts";
import type { Outbox, SubmissionRecord } from "../outbox/submissions.ts";
import { charge, type WaitBudget } from "../outbox/wait-for-holder.ts";
import type { ResultDocument } from "../schemas.ts";
import { beforePush } from "../submit/before-push.ts";
import { ignoredOptions } from "../submit/resubmit.ts";
import { submit } from "../submit/submit.ts";
import { configWarnings } from "./prepare/advice.ts";
import { toAgentqError } from "../call/context.ts";
import type { landerOptionsOf } from "../call/lander-setup.ts";
import type { Call } from "../call/options.ts";
import { forgetReported, pruneOutbox } from "./conclude/cleanup.ts";
import { deliverOutbox, type Delivery } from "./deliver/saved.ts";
import { isConnectionLost, saveOffline } from "./deliver/offline.ts";
import { withOutboxHint } from "./deliver/warnings.ts";
import { rememberResult } from "./conclude/refusals.ts";
import { guardRequest } from "./admit/guard.ts";
import {
  afterInterruptedRun,
  isToBeCancelled,
  type LandingSession,
  placeOfQueue,
  warnInto,
} from "../call/session.ts";
import { updateClone } from "./conclude/update-clone.ts";

/** What the steps of one submit share. */
interface Submit {
  readonly context: Call<ResultDocument>;
  readonly options: Readonly<
    Record<"noWait" | "again" | "offline", boolean> & { attempts: number; jobs: number }
  >;
  readonly session: LandingSession;
  readonly submissions: Outbox;
  readonly request: SubmitRequest;
  readonly lander: ReturnType<typeof landerOptionsOf>;
  readonly budget: WaitBudget;
  /** The warnings so far, for the result document. */
  readonly warnings: string[];
  /** If it is set, a conflict that cannot be regenerated gives this warning and leaves the working copy alone. */
  readonly conflictAdvice: string | undefined;
}

interface Enqueued {
  readonly ticket: number;
  readonly record: SubmissionRecord;
}

/** Makes another attempt when a refused merge has become clean, or its conflicts were regenerated. */
export async function submitAndWait(state: Submit): Promise<ResultDocument> {
  const {
    context,
    options,
    session,
    submissions,
    budget,
    warnings,
    conflictAdvice,
    lander: { me },
  } = state;
  const { noWait, again, offline } = options;
  const { queue } = session;
  const warn = warnInto(context, warnings);
  const tries = { merges: 0, regenerations: 0 };
  for (let attempt = 1;; attempt++) {
    const { request } = state;
    let enqueued: Enqueued;
    let earlier: Delivery | undefined;
    try {
      if (attempt === 1) {
        earlier = await deliverOutbox(context, session, submissions, {
          except: request.candidate,
          budget,
        });
      }
      if (earlier?.obstacle) throw earlier.obstacle;
      enqueued = await enqueueOnce(state, attempt, earlier);
    } catch (error) {
      const isBlocked = error === earlier?.obstacle;
      if (!offline || context.signal.aborted || !(isBlocked || isConnectionLost(error))) {
        throw isBlocked || isAgentqError(error, "io-error")
          ? await withOutboxHint(context, request, error)
          : error;
      }
      return await saveOffline(context, request, me, error as AgentqError, {
        noWait,
        again: again || attempt > 1,
        budget,
        warnings,
        place: placeOfQueue(context, queue),
      });
    }
    const { ticket, record } = enqueued;
    const { result, waitsFor } = await charge(
      budget,
      () => (noWait ? lookUp : waitFor)(state, enqueued),
    ).catch(
      (error) => {
        throw withTicket(error, ticket);
      },
    );
    if (result === null) {
      const pending = noWait
        ? documentOfQueued(record, ticket, "queued")
        : await isToBeCancelled(context, queue, ticket)
        ? documentOfCancelled(record, ticket)
        : documentOfQueued(record, ticket, "still queued", waitsFor);
      const document = withWarnings(pending, warnings);
      const isFinal = noWait || pending.outcome === "refused";
      if (await context.report(document, { queueFlags: queue.options }) && isFinal) {
        submissions.setReported(record, true);
      }
      return document;
    }
    rememberResult(context.stateDirectory, record, result);
    const { concludeResult } = await import("./conclude/results.ts");
    const { requestAfterRefusal } = await import("./conclude/repair.ts");
    const concluded = await concludeResult(context, session, result);
    const onlyIfGenerated = conflictAdvice !== undefined;
    const retry = { request, tries, attempts: options.attempts, warn, budget, onlyIfGenerated };
    const next = !noWait && await requestAfterRefusal(context, session, concluded, retry);
    if (next) {
      if (next.candidate !== request.candidate) {
        await forgetReported(context, submissions, session, record);
      }
      state = { ...state, request: next };
      continue;
    }
    if (conflictAdvice && concluded.reason === REASONS.merge) warn(conflictAdvice);
    const document = withWarnings(concluded, warnings);
    if (await context.report(document, { queueFlags: queue.options })) {
      await forgetReported(context, submissions, session, record);
      await updateClone(context, session, document);
    }
    return document;
  }
}

async function enqueueOnce(
  { context, options, session, submissions, request, lander, budget, warnings, conflictAdvice }:
    Submit,
  attempt: number,
  earlier: Delivery | undefined,
): Promise<Enqueued> {
  const { queue } = session;
  const { signal, progress } = context;
  const snapshot = attempt === 1 ? session.snapshot : await readSnapshot(queue, signal);
  const warn = warnInto(context, warnings);
  const { ticket: entry, record, fresh } = await submit(
    queue,
    snapshot,
    request,
    placeOfQueue(context, queue),
    {
      clock: systemClock,
      me: lander.me,
      reservation: lander.reservation,
      objects: context.repository().objects,
      guard: (request, snapshot) =>
        guardRequest(context, { queue, snapshot }, request, { onWarning: warn }),
      beforePush: beforePush(context.repository(), {
        url: queue.origin.url,
        remotes: [context.remote],
        signal,
        onNote: progress.line,
        onWarning: progress.warn,
      }),
      submissions,
      stateDirectory: context.stateDirectory,
      budget,
      kept: options.offline,
      waits: !options.noWait,
      again: options.again || attempt > 1,
      signal,
      onNote: progress.line,
      onWarning: warn,
    },
  );
  const ticket = numberOf(entry);
  const waits = !options.noWait;
  const commit = request.candidate.slice(0, 12);
  if (!fresh) {
    const then = waits && !hasResult(snapshot, ticket) ? ": waiting for its result" : "";
    progress.line(`${commit} was submitted before, as ticket ${ticket}${then}`);
  } else if (waits) progress.line(`queued ${commit} as ticket ${ticket}`);
  ignoredOptions(entry, request).forEach(warn);
  if (attempt === 1) {
    (await configWarnings(context, session, request.candidate, ticket)).forEach(warn);
  }
  await earlier?.rest?.().catch((error) => {
    throw withTicket(error, ticket);
  });
  if (attempt === 1 && !conflictAdvice) {
    const { warnOfConflict } = await import("./conclude/conflicts.ts");
    const willLand = waits && budget.left > 0 && options.jobs > 0;
    const queued = { ticket, candidate: request.candidate, willLand, regenerates: waits };
    await warnOfConflict(context, session, queued, warn).catch((error) => {
      throw withTicket(error, ticket);
    });
  }
  if (!waits) await pruneOutbox(context, submissions, session, [record]);
  // An earlier call may have marked the record as one whose result nobody waits for.
  else if (!fresh || record.kept) submissions.setReported(record, false);
  return { ticket, record };
}

interface Outcome {
  readonly result: ResultEntry | null;
  readonly waitsFor?: string;
}

/** A commit that was submitted before may have its result already. */
async function lookUp(
  { context, session: { queue, snapshot } }: Submit,
  { ticket }: Enqueued,
): Promise<Outcome> {
  return { result: await findResult(queue, snapshot, ticket, context.signal) };
}

async function waitFor(
  { context, session, lander, budget, warnings }: Submit,
  { ticket, record }: Enqueued,
): Promise<Outcome> {
  let waitsFor = "";
  const { waitForTicket } = await import("../lander/wait-for-ticket.ts");
  const result = await waitForTicket(session.queue, null, ticket, {
    ...lander,
    ...await afterInterruptedRun(context, session, warnInto(context, warnings)),
    timeout: budget.left,
    candidate: record.candidate,
    onWaiting: (text) => waitsFor = text,
    onNote: context.aside ?? context.progress.line,
  });
  return { result, waitsFor };
}

/** Adds the ticket that stays queued (`details.ticket`) to an error. */
function withTicket(thrown: unknown, ticket: number): AgentqError {
  const error = toAgentqError(thrown);
  if (error.details?.lost === true) return error;
  // If the server hides the results, this ticket's may be among them.
  const refused = (error.details?.refs ?? []) as readonly { ref?: string; reason?: string }[];
  const isUnknown = error.code === "push-refused" &&
    refused.some(({ ref, reason }) =>
      ref?.endsWith("/done") && reason?.includes("uploadpack.hideRefs")
    );
  const state = isUnknown ? "may have landed" : "stays queued";
  return new AgentqError(error.code, `ticket ${ticket} ${state}; ${error.message}`, {
    cause: error.cause ?? error,
    hint: error.hint,
    retryable: error.retryable,
    details: { ...error.details, ticket },
  });
}

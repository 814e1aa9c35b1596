/** `submit`: enqueues a commit, then waits until it is landed or refused. */
import * as z from "zod/mini";
import { AgentqError, isAgentqError } from "../../errors.ts";
import { systemClock } from "../../platform/clock.ts";
import { numberOf, type ResultEntry } from "../chain/chain.ts";
import { readSnapshot } from "../chain/snapshot.ts";
import { documentOfCancelled, documentOfQueued, withWarnings } from "../documents.ts";
import { createLockReservation } from "../lease/reservation.ts";
import { flagsOf } from "../outbox/request.ts";
import { createOutbox, type Outbox, type SubmissionRecord } from "../outbox/submissions.ts";
import type { WaitBudget } from "../outbox/wait-for-holder.ts";
import type { ResultDocument } from "../schemas.ts";
import { beforePush } from "../submit/before-push.ts";
import { assertBranchExists } from "../submit/new-branch.ts";
import { participantId } from "../submit/participant.ts";
import { ignoredOptions } from "../submit/resubmit.ts";
import type { SubmitRequest } from "../submit/submit-request.ts";
import { submit } from "../submit/submit.ts";
import { configWarnings } from "./advice.ts";
import { prepareRequest, requestOptions } from "./candidate.ts";
import { toAgentqError } from "./context.ts";
import { landerOptionsOf } from "./lander-setup.ts";
import { type Call, flag, integer, waitOptions } from "./options.ts";
import { forgetReported, pruneOutbox } from "./outbox/cleanup.ts";
import { deliverOutbox, type Delivery } from "./outbox/deliver.ts";
import {
  assertDeliverable,
  isConnectionLost,
  isCreatedByOutbox,
  isUnreachable,
  placeAsSet,
  saveOffline,
} from "./outbox/offline.ts";
import { withOutboxHint } from "./outbox/warnings.ts";
import { replaceEarlier } from "./rewrites/mod.ts";
import { rememberResult } from "./rewrites/refusals.ts";
import {
  callerOf,
  isToBeCancelled,
  type LandingSession,
  openSession,
  placeOfQueue,
  warnInto,
} from "./session.ts";

export const OPTIONS = z.object({
  ...waitOptions.shape,
  ...requestOptions.shape,
  attempts: z._default(integer(1), 3),
  noWait: flag,
  offline: flag,
  again: flag,
  replace: z.optional(integer(0)),
  idempotent: flag,
  urgent: flag,
  allowProtected: flag,
});
type Options = z.output<typeof OPTIONS>;

/** What the steps of one submit share. */
interface Submit {
  readonly context: Call<ResultDocument>;
  readonly options: Options;
  readonly session: LandingSession;
  readonly submissions: Outbox;
  readonly request: SubmitRequest;
  readonly lander: ReturnType<typeof landerOptionsOf>;
  readonly budget: WaitBudget;
  /** The warnings so far, for the result document. */
  readonly warnings: string[];
}

interface Enqueued {
  readonly ticket: number;
  readonly record: SubmissionRecord;
}

export async function run(
  context: Call<ResultDocument>,
  options: Options,
): Promise<ResultDocument> {
  const warnings: string[] = [];
  const warn = warnInto(context, warnings);
  const { request: prepared, isRepeat } = await prepareRequest(context, options, warn);
  const asked = { ...prepared, ...flagsOf(options) };
  const me = participantId();
  // Waiting for another process's delivery and waiting for the result share the timeout.
  const budget = { left: options.waitTimeout * 1000 };
  const { noWait, again, offline, replace } = options;
  const rewriting = { context, candidate: asked.candidate, again, replace, warn };
  const openOutbox = () =>
    createOutbox(context.stateDirectory, callerOf(context)).catch(async (error) => {
      throw await withOutboxHint(context, asked, error);
    });
  context.rateLimitWaitMs = noWait ? 0 : budget.left;
  let opened: LandingSession;
  try {
    opened = await openSession(context);
  } catch (error) {
    if (!offline || !isUnreachable(error)) throw await withOutboxHint(context, asked, error);
    await assertDeliverable(context, asked);
    const [place, outbox] = [await placeAsSet(context), await openOutbox()];
    const { replaces } = await replaceEarlier({ ...rewriting, place, outbox, session: null });
    const request = { ...asked, ...(replaces && { replaces }) };
    const saving = { noWait, again, budget, warnings };
    return await saveOffline(context, request, me, error as AgentqError, saving);
  }
  const { queue, snapshot } = opened;
  const place = placeOfQueue(context, queue);
  if (!options.createBranch) {
    await assertBranchExists(queue, snapshot, context.signal).catch(async (error) => {
      if (!await isCreatedByOutbox(context, asked, place)) throw error;
    });
  }
  const submissions = await openOutbox();
  if (options.idempotent || (isRepeat && !again)) {
    const { reportEarlier } = await import("./repeat.ts");
    const repeat = { includeRefusal: isRepeat && !again, warnings };
    const document = await reportEarlier(context, opened, submissions, asked, repeat);
    if (document) return document;
  }
  const replaced = await replaceEarlier({
    ...rewriting,
    place,
    outbox: submissions,
    session: opened,
  });
  const session = replaced.session!;
  const request = { ...asked, ...(replaced.replaces && { replaces: replaced.replaces }) };
  const lander = landerOptionsOf(context, options, session, me);
  // A call that is going to land takes a free lock together with its ticket.
  const willLand = !noWait && budget.left > 0 && options.jobs > 0;
  const reservation = willLand ? createLockReservation(queue, lander) : undefined;
  const state = {
    context,
    options,
    session,
    submissions,
    request,
    budget,
    warnings,
    lander: { ...lander, reservation },
  };
  return await submitAndWait(state).finally(() => reservation?.cancel());
}

/** Makes another attempt when a refused merge has become clean because the branch moved. */
async function submitAndWait(state: Submit): Promise<ResultDocument> {
  const { context, options, session, submissions, request, budget, warnings, lander: { me } } =
    state;
  const { noWait, again, offline } = options;
  const { queue } = session;
  for (let attempt = 1;; attempt++) {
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
    const { result, waitsFor } = await (noWait ? lookUp : waitFor)(state, enqueued).catch(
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
    const { concludeResult } = await import("./results.ts");
    const { offerResolution } = await import("./conflicts.ts");
    const document = withWarnings(await concludeResult(context, session, result), warnings);
    const mayRetry = !noWait && attempt < options.attempts;
    if (mayRetry && await offerResolution(context, session, document)) {
      continue;
    }
    if (await context.report(document, { queueFlags: queue.options })) {
      await forgetReported(context, submissions, session, record);
    }
    return document;
  }
}

async function enqueueOnce(
  { context, options, session, submissions, request, lander, budget, warnings }: Submit,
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
      beforePush: beforePush(context.repository(), {
        url: queue.origin.url,
        remotes: [context.remote],
        signal,
        onNote: progress.line,
        onWarning: progress.warn,
      }),
      submissions,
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
    const then = waits && ticket >= snapshot.next ? ": waiting for its result" : "";
    progress.line(`${commit} was submitted before, as ticket ${ticket}${then}`);
  } else if (waits) progress.line(`queued ${commit} as ticket ${ticket}`);
  ignoredOptions(entry, request).forEach(warn);
  if (attempt === 1) {
    (await configWarnings(context, session, request.candidate, ticket)).forEach(warn);
  }
  await earlier?.rest?.().catch((error) => {
    throw withTicket(error, ticket);
  });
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
  if (ticket >= snapshot.next) return { result: null };
  return { result: await queue.chains.find("done", snapshot.done!, ticket, context.signal) };
}

async function waitFor(
  { context, session, lander, budget }: Submit,
  { ticket, record }: Enqueued,
): Promise<Outcome> {
  let waitsFor = "";
  const { waitForTicket } = await import("../lander/wait-for-ticket.ts");
  const result = await waitForTicket(session.queue, null, ticket, {
    ...lander,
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

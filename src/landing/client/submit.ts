/** `submit`: enqueues a commit, then waits until it is landed or refused. */
import * as z from "zod/mini";
import { AgentqError, isAgentqError } from "../../errors.ts";
import { createLockReservation } from "../lease/reservation.ts";
import type { SubmitRequest, TicketFlags } from "../outbox/request.ts";
import { createOutbox } from "../outbox/submissions.ts";
import type { ResultDocument } from "../schemas.ts";
import { assertBranchExists } from "../submit/new-branch.ts";
import { participantId } from "../submit/participant.ts";
import { prepareRequest, requestOptions } from "../submission/prepare/candidate.ts";
import { landerOptionsOf } from "../call/lander-setup.ts";
import { type Call, flag, integer, waitOptions } from "../call/options.ts";
import {
  assertDeliverable,
  isCreatedByOutbox,
  isUnreachable,
  placeAsSet,
  saveOffline,
} from "../submission/deliver/offline.ts";
import { withOutboxHint } from "../submission/deliver/warnings.ts";
import { replaceEarlier } from "../submission/admit/replaced.ts";
import { guardRequest } from "../submission/admit/guard.ts";
import {
  callerOf,
  type LandingSession,
  openSession,
  placeOfQueue,
  warnInto,
  worktreeOf,
} from "../call/session.ts";
import { submitAndWait } from "../submission/run.ts";
import { assertBranchIsClear, offlineBranchWarnings } from "../call/branch.ts";
import { commandFor } from "../call/commands.ts";
import { assertOwnWork } from "../submission/admit/own-work.ts";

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
  restore: flag,
});
/** The options that are newer than 0.2 are optional for callers of {@link run}. */
type Options =
  & Omit<z.output<typeof OPTIONS>, "urgent" | "allowProtected" | "restore">
  & TicketFlags;

/** A request that is ready to be queued. */
export interface Prepared {
  readonly request: SubmitRequest;
  /** An earlier call made the commit, so its result may exist already. */
  readonly isRepeat: boolean;
  readonly warnings: string[];
  /** The queue, if the caller has chosen it already. */
  readonly session?: LandingSession;
  /** What to do after a conflict, for a commit that does not come from the working copy. */
  readonly conflictAdvice?: string;
}

export async function run(
  context: Call<ResultDocument>,
  options: Options,
): Promise<ResultDocument> {
  const warnings: string[] = [];
  context.rateLimitWaitMs = options.noWait ? 0 : options.waitTimeout * 1000;
  if (options.pr !== undefined) return await submitPullRequest(context, options, options.pr);
  const prepared = await prepareRequest(context, options, warnInto(context, warnings));
  return await submitPrepared(context, options, { ...prepared, warnings });
}

/** @throws `usage`, `pull-request-unusable` */
async function submitPullRequest(
  context: Call<ResultDocument>,
  options: Options,
  pr: number,
): Promise<ResultDocument> {
  if (options.message !== undefined || options.candidate !== undefined || options.offline) {
    throw new AgentqError("usage", "--pr cannot be combined with -m, --candidate or --offline", {
      hint: "--pr asks the host for the pull request's head, and submits that commit.",
    });
  }
  const { pullRequestHead } = await import("../hosts/pull-head.ts");
  const session = await openSession(context);
  const { candidate, title } = await pullRequestHead(context, session.queue, pr);
  const warnings: string[] = [];
  const asked = { ...options, candidate, title: options.title ?? title };
  const prepared = await prepareRequest(context, asked, warnInto(context, warnings));
  const conflictAdvice =
    `no merge was started here. Resolve the conflict on the branch of pull request ${pr}, push it, and submit again.`;
  return await submitPrepared(context, options, { ...prepared, warnings, session, conflictAdvice });
}

/** Queues a request or saves it offline, unless an earlier result answers it. */
export async function submitPrepared(
  context: Call<ResultDocument>,
  options: Options,
  prepared: Prepared,
): Promise<ResultDocument> {
  const { isRepeat, warnings } = prepared;
  let { conflictAdvice } = prepared;
  const asked = { ...prepared.request, ...worktreeOf(context) };
  const warn = warnInto(context, warnings);
  const me = participantId();
  // Waiting for another process's delivery and waiting for the result share the timeout.
  const budget = { left: options.waitTimeout * 1000 };
  const { noWait, again, offline, replace } = options;
  const rewriting = { context, candidate: asked.candidate, again, replace, warn };
  const openOutbox = () =>
    createOutbox(context.stateDirectory, callerOf(context)).catch(async (error) => {
      throw await withOutboxHint(context, asked, error);
    });
  let opened: LandingSession;
  try {
    opened = prepared.session ?? await openSession(context);
  } catch (error) {
    if (!offline || !isUnreachable(error)) throw await withOutboxHint(context, asked, error);
    await assertDeliverable(context, asked);
    await guardRequest(context, null, asked, { onWarning: warn });
    offlineBranchWarnings(context).forEach(warn);
    const [place, outbox] = [await placeAsSet(context), await openOutbox()];
    const { replaces } = await replaceEarlier({ ...rewriting, place, outbox, session: null });
    const request = { ...asked, ...(replaces && { replaces }) };
    const saving = { noWait, again, budget, warnings };
    return await saveOffline(context, request, me, error as AgentqError, saving);
  }
  const { queue, snapshot } = opened;
  const place = placeOfQueue(context, queue);
  if (!prepared.session) await assertBranchIsClear(context, queue);
  if (!options.createBranch) {
    await assertBranchExists(queue, snapshot, context.signal).catch(async (error) => {
      if (!await isCreatedByOutbox(context, asked, place)) throw error;
    });
  }
  if (options.urgent) {
    const { whyNotUrgent } = await import("../submission/admit/urgent.ts");
    const error = await whyNotUrgent(context, opened);
    if (error) throw error;
  }
  const submissions = await openOutbox();
  if (options.idempotent || (isRepeat && !again)) {
    const { reportEarlier } = await import("../submission/conclude/repeat.ts");
    const repeat = { includeRefusal: isRepeat && !again && !conflictAdvice, warnings };
    const document = await reportEarlier(context, opened, submissions, asked, repeat);
    if (document) return document;
  }
  let request = await assertOwnWork(context, opened, asked);
  const isQueued = async () =>
    (await submissions.list({ candidate: asked.candidate })).some(({ ticket }) => ticket !== null);
  await guardRequest(context, opened, request, { onWarning: warn }).catch(async (error) => {
    // A commit that was queued with --accept can be waited for without it. A new ticket is guarded again.
    if (!isAgentqError(error, "secret-found", "needs-sync") || !await isQueued()) throw error;
  });
  const replaced = await replaceEarlier({
    ...rewriting,
    place,
    outbox: submissions,
    session: opened,
  });
  const session = replaced.session!;
  // A ticket that was to be cancelled may have landed meanwhile.
  if (session.snapshot.tip !== snapshot.tip) request = await assertOwnWork(context, session, asked);
  if (replaced.replaces) request = { ...request, replaces: replaced.replaces };
  if (request.urgent || request.replaces) {
    const { urgentRequest } = await import("../submission/admit/urgent.ts");
    request = await urgentRequest(context, session, submissions, request, warn);
  }
  if (request.candidate !== asked.candidate) {
    const { reportEarlier } = await import("../submission/conclude/repeat.ts");
    const repeat = { includeRefusal: false, warnings };
    const document = !again && await reportEarlier(context, session, submissions, request, repeat);
    if (document) return document;
    conflictAdvice = `no merge was started here. Run ${commandFor(context, queue, "sync")}, ` +
      `resolve the conflicts, run agentq commit, then ${
        commandFor(context, queue, "submit --urgent")
      }`;
  }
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
    conflictAdvice,
    lander: { ...lander, reservation },
  };
  return await submitAndWait(state).finally(() => reservation?.cancel());
}

/** Saves a submission in the outbox while its origin is unreachable. */
import { spell } from "../../../../advice/spell.ts";
import { AgentqError, isAgentqError } from "../../../../errors.ts";
import { systemClock } from "../../../../platform/clock.ts";
import { queueNames } from "../../../queue/chain/names.ts";
import { documentOfQueued, withWarnings } from "../../../reports/documents/documents.ts";
import { isOfConnection } from "../../../queue/chain/passing-refusal.ts";
import { isForQueue, type SubmitPlace } from "../../../clone/outbox/matching.ts";
import { save } from "../../../clone/enqueue/save.ts";
import { createOutbox } from "../../../clone/outbox/submissions.ts";
import type { WaitBudget } from "../../../clone/outbox/wait-for-holder.ts";
import type { ResultDocument } from "../../../reports/documents/schemas.ts";
import { ignoredOptionsOf } from "../../../clone/enqueue/resubmit.ts";
import type { SubmitRequest } from "../../../clone/enqueue/submit-request.ts";
import { type Context, stateFlags } from "../../call/context.ts";
import type { Call } from "../../call/options.ts";
import {
  callerOf,
  outboxOrNull,
  placeOf,
  printableRemote,
  warnInto,
  warnOfDamaged,
} from "../../call/session.ts";
import { dropCommand } from "./record-clone.ts";
import { unknownBranch } from "../../../clone/enqueue/new-branch.ts";
import { lastNamedBranch } from "../../../clone/working-copy/last-seen-default.ts";

/** True if the origin did not respond. */
export function isUnreachable(error: unknown): boolean {
  return error instanceof AgentqError &&
    (error.retryable || isAgentqError(error, "origin-not-found"));
}

/** True if the connection failed later, possibly during the push. */
export function isConnectionLost(error: unknown): boolean {
  return isOfConnection(error) || isAgentqError(error, "push-unknown", "origin-not-found");
}

/**
 * Refuses to save a submission that could never be delivered.
 * @throws `ref-name-invalid`, `branch-name-collision`, `branch-unknown`
 */
export async function assertDeliverable(context: Context, request: SubmitRequest): Promise<void> {
  queueNames(context.namespace, context.branch ?? "main");
  if (request.createBranch) return;
  await assertSeenBefore(context).catch(async (error) => {
    if (!await isCreatedByOutbox(context, request, await placeAsSet(context))) throw error;
  });
}

/** True if an earlier offline submission creates the branch. */
export async function isCreatedByOutbox(
  context: Context,
  { candidate }: SubmitRequest,
  place: SubmitPlace,
): Promise<boolean> {
  const records = await (await outboxOrNull(context))?.list({ undelivered: true }) ?? [];
  return records.some((one) =>
    one.kept && one.createBranch && one.candidate !== candidate && isForQueue(one, place)
  );
}

/** Checks the branch against the clone's tracking refs, if it has any. */
async function assertSeenBefore({ branch, remote, repository }: Context): Promise<void> {
  const { config, refs } = repository();
  const prefix = `refs/remotes/${remote}/`;
  // Only a clone that fetches all branches of a named remote has a complete list of them.
  const sees = config.getAll(`remote.${remote}.fetch`)
    .some((spec) => spec === `+refs/heads/*:${prefix}*`);
  if (branch === null || !sees) return;
  const seen = refs.list(prefix).map(({ name }) => name.slice(prefix.length))
    .filter((name) => name !== "HEAD");
  if (seen.length === 0 || seen.includes(branch)) return;
  throw unknownBranch(branch, `${remote}, when this clone last saw it,`, seen);
}

type Saving = ReturnType<typeof save>;

const NOT_KNOWN = "its result is unknown, because the origin can't be reached";

/**
 * Saves the submission, or marks its existing record as offline. `place` is the queue, if it was reached before
 * the connection failed.
 */
export async function saveOffline(
  context: Call<ResultDocument>,
  request: SubmitRequest,
  me: string,
  reason: AgentqError,
  { noWait, again, place, budget, warnings, around = (request, save) => save(request) }: {
    /** Records the task as the request is saved. */
    readonly around?: (request: SubmitRequest, save: (request: SubmitRequest) => Saving) => Saving;
    /** The warnings so far. More are added. */
    readonly warnings: string[];
    readonly budget: WaitBudget;
    readonly noWait: boolean;
    readonly again: boolean;
    readonly place?: SubmitPlace;
  },
): Promise<ResultDocument> {
  const submissions = await createOutbox(context.stateDirectory, callerOf(context));
  const { record, fresh } = await around(
    request,
    async (request) =>
      await save(request, place ?? await placeAsSet(context), {
        clock: systemClock,
        me,
        submissions,
        again,
        budget,
        signal: context.signal,
        onNote: (text) => context.progress.line(text),
        onWarning: warnInto(context, warnings),
      }),
  );
  warnOfDamaged(context, submissions);
  context.progress.line(reason.message.replaceAll("\n", " "));
  const { ticket } = record;
  const commit = request.candidate.slice(0, 12);
  const branch = record.branch ?? "the origin's HEAD";
  let document: ResultDocument;
  let summary: string;
  if (ticket !== null) {
    summary = `${commit} was submitted before, as ticket ${ticket} of ${branch}, which may have ` +
      "a result by now. Nothing was added to the outbox. To request a new ticket, add --again.";
    const lacks = ignoredOptionsOf(ticket, record, request);
    for (const warning of lacks) context.progress.warn(warning);
    document = withWarnings(documentOfQueued(record, ticket, "queued", NOT_KNOWN), [
      ...warnings,
      ...lacks,
      summary,
    ]);
  } else {
    context.progress.line(
      `${commit} will be delivered even if you amend it, unless you submit the amended commit. ` +
        `To withdraw it, run ${dropCommand(context, record)}`,
    );
    document = withWarnings(documentOfQueued(record, null, "offline"), warnings);
    summary =
      `${commit} is ${fresh || place ? "" : "already "}saved in the outbox for ${branch}. ` +
      `To deliver it, run ${spell("flush", stateFlags(context))}. The next submit, wait or land ` +
      "for this queue also delivers it.";
  }
  if (await context.report(document, { summary })) submissions.setReported(record, noWait);
  return document;
}

/**
 * The queue as the settings name it. The branch may stay null, because the clone's `origin/HEAD` can be stale.
 * One that `agentq.json` names is recorded, because an older version may deliver the submission.
 */
export async function placeAsSet(context: Context): Promise<SubmitPlace> {
  const { originUrl } = await import("../../../../git/transport/origin.ts");
  const clone = context.repository();
  const branch = context.branch ?? lastNamedBranch(clone, printableRemote(context));
  return placeOf(context, originUrl(clone, context.remote), branch);
}

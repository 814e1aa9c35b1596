/** Warnings and hints about outbox records that a call leaves undelivered. */
import { stateOf } from "../../../clone/outbox/state.ts";
import { spell } from "../../../../advice/spell.ts";
import { AgentqError, isAgentqError } from "../../../../errors.ts";
import {
  isForQueue,
  isOwn,
  mayShareOrder,
  type SubmitPlace,
} from "../../../clone/outbox/matching.ts";
import { isFree, isOurs } from "../../../clone/outbox/record.ts";
import {
  isBeingSent,
  type Outbox,
  type SubmissionRecord,
} from "../../../clone/outbox/submissions.ts";
import { differsFromRequest } from "../../../clone/enqueue/resubmit.ts";
import type { SubmitRequest } from "../../../clone/enqueue/submit-request.ts";
import { type Context, stateFlags } from "../../call/context.ts";
import { outboxOrNull } from "../../call/session.ts";
import { placeAsSet } from "./offline.ts";
import { dropCommand } from "./record-clone.ts";
import { shortOid } from "../../../../git/objects/oid.ts";

/** Warns about the records whose submit ended without a ticket. */
export async function warnOfUnfinished(
  context: Context,
  submissions: Outbox,
  records: readonly SubmissionRecord[],
): Promise<void> {
  for (const { candidate, submission, by, repository } of records) {
    if (by !== undefined && !isOurs(by) && !isFree(by)) continue;
    // The submit may have succeeded since the record was listed.
    const now = await submissions.list({ undelivered: true });
    if (!now.some((one) => one.submission === submission && stateOf(one) === "unconfirmed")) {
      continue;
    }
    // Clones may share a state directory, so say when the record belongs to another clone.
    const isOwn = context.repositoryOrNull()?.commonDir === repository;
    const from = isOwn ? "" : ` from another clone, ${repository},`;
    context.progress.warn(
      `a submit of ${
        shortOid(candidate)
      }${from} failed or was interrupted before it got a ticket. ` +
        `To finish it, run ${spell("flush", stateFlags(context))}. ` +
        `To withdraw it, run ${dropCommand(context, { submission })}`,
    );
  }
}

/** Adds to a submit's error that its commit is still in the outbox, if it is. */
export async function withOutboxHint(
  context: Context,
  request: SubmitRequest,
  error: unknown,
): Promise<unknown> {
  if (!isAgentqError(error) || context.signal.aborted) return error;
  const record = await newestSaved(context, request).catch(() => undefined);
  if (record === undefined) return error;
  const { candidate, submission, verifyCmd } = record;
  const check = verifyCmd === null
    ? "without --verify-cmd"
    : `with --verify-cmd ${JSON.stringify(verifyCmd)}`;
  const change = differsFromRequest(record, request)
    ? " The flags of this command are not applied: repeat it with --offline to apply them."
    : "";
  return new AgentqError(error.code, error.message, {
    cause: error.cause ?? error,
    hint: `${error.hint}\n${shortOid(candidate)} is still in the outbox and will be delivered ` +
      `${check}.${change} To withdraw it, run ${dropCommand(context, record)}`,
    retryable: error.retryable,
    details: { ...error.details, submission },
  });
}

async function newestSaved(context: Context, { candidate }: SubmitRequest) {
  const place = await placeAsSet(context);
  const submissions = await outboxOrNull(context);
  return (await submissions?.list({ candidate, undelivered: true }))
    ?.filter((one) => stateOf(one) === "saved" && mayShareOrder(one, place))
    .sort((a, b) => b.submittedAt - a.submittedAt)[0];
}

/** Whether the record belongs to this clone, has no ticket, and is not being delivered. */
export function waitsHere(
  record: SubmissionRecord,
  here: Pick<SubmitPlace, "repository" | "clone">,
): boolean {
  return record.ticket === null && isOwn(record, here) && !isBeingSent(record);
}

/** Names the record's queue and the command that delivers it. */
export function describeUndelivered(context: Context, record: SubmissionRecord): string {
  const { candidate, branch, url, namespace, submission } = record;
  return `${shortOid(candidate)} is in the outbox for ${
    branch ?? "HEAD"
  } of ${url}, in ${namespace}. ` + `To deliver it, run ${spell("flush", stateFlags(context))} ` +
    `(submission ${submission})`;
}

/** Warns about this clone's submissions for other queues. */
export function warnOfElsewhere(
  context: Context,
  records: readonly SubmissionRecord[],
  place: SubmitPlace,
): string[] {
  const warnings = records.filter((one) => waitsHere(one, place) && !isForQueue(one, place))
    .map((one) => describeUndelivered(context, one));
  for (const warning of warnings) context.progress.warn(warning);
  return warnings;
}

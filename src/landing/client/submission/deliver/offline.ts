/** What a submit can tell while its origin is unreachable. */
import { AgentqError, isAgentqError } from "../../../../errors.ts";
import { queueNames } from "../../../queue/chain/names.ts";
import { isOfConnection } from "../../../queue/chain/passing-refusal.ts";
import { isForQueue, type SubmitPlace } from "../../../clone/outbox/matching.ts";
import type { SubmitRequest } from "../../../clone/enqueue/submit-request.ts";
import type { Context } from "../../call/context.ts";
import { outboxOrNull, placeOf, printableRemote } from "../../call/session.ts";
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

/**
 * The queue as the settings name it. The branch may stay null, because the clone's `origin/HEAD` can be stale.
 * One that `agentq.json` names is known, and the admission and the `pre-push` hook need it.
 */
export async function placeAsSet(context: Context): Promise<SubmitPlace> {
  const { originUrl } = await import("../../../../git/transport/origin.ts");
  const clone = context.repository();
  const branch = context.branch ?? lastNamedBranch(clone, printableRemote(context));
  return placeOf(context, originUrl(clone, context.remote), branch);
}

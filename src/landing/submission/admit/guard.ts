/**
 * Applies the guard of submit/guard.ts to a call. It runs just before every push of a ticket. `submit` also runs it
 * before it cancels or saves anything, so that a refusal has no effects.
 */
import { AgentqError, isAgentqError } from "../../../errors.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import { originUrl } from "../../../git/transport/origin.ts";
import type { Oid } from "../../../git/types.ts";
import { landingsOf } from "../../chain/early.ts";
import { isBehindGap } from "../../chain/messages.ts";
import type { Queue, Snapshot } from "../../chain/snapshot.ts";
import type { SubmitRequest } from "../../outbox/request.ts";
import type { SubmissionRecord } from "../../outbox/submissions.ts";
import { guard, type GuardOptions } from "../../submit/guard.ts";
import type { Destination } from "../../submit/unlanded-secrets.ts";
import type { Context } from "../../call/context.ts";
import { dropCommand } from "../deliver/record-clone.ts";
import { commandFor } from "../../call/commands.ts";

/** Null if the origin cannot be reached. */
type Target = { readonly queue: Queue; readonly snapshot: Snapshot } | null;

interface Options extends Partial<Pick<GuardOptions, "command" | "onWarning">> {
  /** Default: the call's clone. */
  readonly clone?: Repository;
}

/** The requests that each call has let through, so that none is examined or warned about twice. */
const passed = new WeakMap<Context, Set<string>>();

export function destinationOf(context: Context, target: Target): Destination {
  const { signal, branch, remote } = context;
  if (target === null) {
    const url = originUrl(context.repository(), remote);
    return { url, branch, origin: null, tip: null, signal };
  }
  const { queue: { origin, names }, snapshot: { tip } } = target;
  const landedAmong = (commits: readonly Oid[]) => landedCandidates(target, commits, signal);
  return {
    url: origin.url,
    branch: names.branchName,
    origin,
    tip,
    landedAmong,
    assertNotPurged: (commits) => assertNotPurged(context, target, commits),
    signal,
  };
}

/** A purged candidate may hold a secret that the guard cannot recognize. @throws `needs-sync` */
async function assertNotPurged(
  context: Context,
  { queue, snapshot: { removedHead } }: NonNullable<Target>,
  commits: readonly Oid[],
): Promise<void> {
  if (removedHead === undefined) return;
  const { readRemoved } = await import("../../chain/removed.ts");
  const { purged } = await readRemoved(queue.origin, removedHead, context.signal);
  const found = commits.find((commit) => purged?.has(commit))?.slice(0, 12);
  if (found === undefined) return;
  const command = commandFor(context, queue, "sync");
  throw new AgentqError(
    "needs-sync",
    `commit ${found} has landed under another id and was purged, and a ticket would publish it again`,
    {
      hint: `Run ${command}, which rebuilds your own commits on the branch. Then submit again.`,
      details: { command },
    },
  );
}

/** How many landings are searched for a clone's earlier candidates. */
const MAX_LANDINGS = 256;

/** A purged candidate does not count, because a ticket that is built on it would publish it again. */
async function landedCandidates(
  { queue: { chains }, snapshot }: NonNullable<Target>,
  commits: readonly Oid[],
  signal: AbortSignal,
): Promise<Oid[]> {
  const wanted = new Set(commits);
  const found: Oid[] = [];
  let searched = 0;
  try {
    for await (const { ticket, candidate } of landingsOf(chains, snapshot, signal)) {
      if (++searched > MAX_LANDINGS) break;
      if (!wanted.has(candidate)) continue;
      const { message } = await chains.find("queue", snapshot.queue!, ticket, signal);
      if (message.candidate === candidate) found.push(candidate);
    }
  } catch (error) {
    if (!isBehindGap(error)) throw error;
  }
  return found;
}

/** @throws `secret-found`, `needs-sync` */
export async function guardRequest(
  context: Context,
  target: Target,
  request: SubmitRequest,
  { clone = context.repository(), command = "submit", onWarning = context.progress.warn }: Options,
): Promise<void> {
  const destination = destinationOf(context, target);
  const { candidate, accepts = [], verifyCmd, title } = request;
  const key = JSON.stringify(
    [destination.url, destination.branch, candidate, accepts, verifyCmd, title],
  );
  const known = passed.get(context) ?? new Set();
  if (known.has(key)) return;
  await guard(clone, request, destination, {
    command,
    commandFor: (words) => commandFor(context, target?.queue ?? {}, words),
    onWarning,
  });
  passed.set(context, known.add(key));
}

/**
 * Guards a submission of the outbox. An older version may have saved it, and the branch may have changed since.
 * @throws `secret-found`, `needs-sync`
 */
export async function guardRecord(
  context: Context,
  target: NonNullable<Target>,
  record: SubmissionRecord,
  options: Options & { readonly clone: Repository },
): Promise<void> {
  const withdraw = `First withdraw the submission: ${dropCommand(context, record)}\n` +
    `Then go on in the clone of ${record.repository}.`;
  if (!record.restore && await hasRemoved(context, target, options.clone, record.candidate)) {
    throw new AgentqError("needs-sync", "it has commits that were removed from the branch", {
      hint: `${withdraw} Run ${commandFor(context, target.queue, "sync")}, and submit again.`,
    });
  }
  await guardRequest(context, target, record, options).catch((error) => {
    if (!isAgentqError(error, "secret-found", "needs-sync")) throw error;
    const { code, message, hint, details = {} } = error;
    throw new AgentqError(code, message, { hint: `${withdraw} ${hint}`, details });
  });
}

/** Whether pushing `candidate` would bring back commits that the owner removed, perhaps for a secret. */
async function hasRemoved(
  { signal }: Context,
  { queue: { origin }, snapshot: { tip, removedHead } }: NonNullable<Target>,
  clone: Repository,
  candidate: Oid,
): Promise<boolean> {
  if (tip === null || removedHead === undefined || clone.shallow.size > 0) return false;
  const { commitsBetween } = await import("../../../git/history/history.ts");
  const { readRemoved } = await import("../../chain/removed.ts");
  const { createWorkingObjects } = await import("../../storage/working-objects.ts");
  const { commits } = await readRemoved(origin, removedHead, signal);
  const objects = createWorkingObjects(origin, clone.objects);
  await objects.ensure([tip], signal);
  return commitsBetween(objects, tip, candidate).some((commit) => commits.has(commit));
}

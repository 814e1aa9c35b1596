/**
 * Handles a candidate that rewrites earlier work from the same clone.
 *
 *   the earlier commit is…                    `submit`…
 *   in the outbox                             drops that submission
 *   waiting in the queue                      cancels its ticket
 *   either, and rebased without a change      also queues its copy, ahead of the candidate
 *   landed                                    has refused the candidate already, in tickets/own-work.ts
 *   refused for a conflict or by the gate     names it in `replaces`, so that the gate judges the rewrite as a merge
 *
 * The origin is asked only after the clone has shown that there is such a commit.
 */
import { isAgentqError } from "../../../errors.ts";
import { isAncestor } from "../../../git/history/history.ts";
import type { Oid } from "../../../git/types.ts";
import { numberOf } from "../../chain/chain.ts";
import { findResult, hasResult } from "../../chain/early.ts";
import { readSnapshot } from "../../chain/snapshot.ts";
import { rewrittenCommits } from "../../integrate/provenance/reflog.ts";
import { repeatsChanges } from "../../integrate/provenance/repeats.ts";
import { isForQueue, isOwn, type SubmitPlace } from "../../outbox/matching.ts";
import { ticketOf, withdraw } from "../../submit/resume.ts";
import type { Outbox, SubmissionRecord } from "../../outbox/submissions.ts";
import { findSubmission } from "../../submit/enqueue.ts";
import type { SubmitRequest } from "../../submit/submit-request.ts";
import type { Context } from "../../call/context.ts";
import { dropCommand } from "../deliver/record-clone.ts";
import {
  type LandingSession,
  outboxOrNull,
  placeOfQueue,
  stateOrNull,
} from "../../call/session.ts";
import { recentRefusals, rememberResult } from "../conclude/refusals.ts";

interface Search {
  readonly context: Context;
  readonly candidate: Oid;
  readonly place: SubmitPlace;
  readonly outbox: Outbox | null;
  /** Null while the origin is unreachable. */
  readonly session: LandingSession | null;
  /** The ticket that the submitter says this one replaces. */
  readonly replace?: number | undefined;
}

export interface Rewriting extends Search {
  readonly outbox: Outbox;
  /** Keep the submissions that the candidate rewrites. */
  readonly again: boolean;
  readonly warn: (text: string) => void;
}

/** How many finished submissions are examined whose results this clone has not read. */
const MAX_UNREAD = 8;
const REPLACED = "this commit replaces it";
const HAS_LANDED = "but that has already landed. Its changes stay on the branch. " +
  "To undo any of them, run agentq sync and submit a new commit.";

/** Returns the request's `replaces`, and the session with the queue as it is afterwards. */
export async function replaceEarlier(
  given: Rewriting,
): Promise<{ replaces: SubmitRequest["replaces"]; session: LandingSession | null }> {
  const { context, candidate, again, replace } = given;
  const upstream = upstreamOf(given);
  const rewritten = rewrittenBy(context, candidate, upstream);
  const tickets = new Map(replace === undefined ? [] : [[replace, REPLACED]]);
  for (const record of again ? [] : await superseded(given, rewritten, upstream)) {
    const { requeueRebased } = await import("../deliver/requeue.ts");
    // The copy is saved first, so that a crash cannot lose both.
    const copy = upstream !== null && record.ticket !== replace &&
      await requeueRebased(given, record, upstream).catch(ifMissing);
    const why = copy ? `it was rebased; ${copy.slice(0, 12)} is queued in its place` : REPLACED;
    const ticket = await dropOrFindTicket(given, record, why);
    if (ticket === null) continue;
    tickets.set(ticket, why);
  }
  const session = tickets.size === 0 ? given.session : await cancelAll(given, tickets);
  const search = { ...given, session };
  return { replaces: await refusedOriginal(search, rewritten, upstream).catch(ifMissing), session };
}

/** The `replaces` that a submit of the candidate would set. It drops and cancels nothing. */
export async function findReplaced(
  context: Context,
  session: LandingSession,
  candidate: Oid,
): Promise<SubmitRequest["replaces"]> {
  if (stateOrNull(context) === null) return undefined;
  const place = placeOfQueue(context, session.queue);
  const search = { context, candidate, place, session, outbox: await outboxOrNull(context) };
  const upstream = upstreamOf(search);
  const rewritten = rewrittenBy(context, candidate, upstream);
  return await refusedOriginal(search, rewritten, upstream).catch(ifMissing);
}

/** A shallow or partial clone may lack what the comparison needs. */
function ifMissing(error: unknown): undefined {
  if (!isAgentqError(error, "object-missing")) throw error;
}

/** The newest commit of the origin's branch that the clone has. */
function upstreamOf({ context, place, session }: Search): Oid | null {
  const { objects, refs } = context.repository();
  const tip = session?.snapshot.tip;
  if (tip && objects.has(tip)) return tip;
  return orElse(null, () => refs.get(`refs/remotes/${context.remote}/${place.branch ?? "HEAD"}`));
}

/** A missing object or an unreadable reflog must not stop a submit. */
function orElse<T>(fallback: T, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!isAgentqError(error)) throw error;
    return fallback;
  }
}

const rewrittenBy = (context: Context, commit: Oid, upstream: Oid | null): Set<Oid> =>
  orElse(new Set(), () => rewrittenCommits(context.repository(), commit, upstream));

const contains = (context: Context, commit: Oid, ancestor: Oid): boolean =>
  orElse(false, () => isAncestor(context.repository().objects, ancestor, commit));

const isOurs = (record: SubmissionRecord, place: SubmitPlace): boolean =>
  isOwn(record, place) && isForQueue(record, place);

/** The submissions of rewritten commits, except those that an earlier submit has dealt with or was told to keep. */
async function superseded(
  { context, candidate, place, outbox }: Rewriting,
  rewritten: ReadonlySet<Oid>,
  upstream: Oid | null,
): Promise<SubmissionRecord[]> {
  if (rewritten.size === 0) return [];
  const records = (await outbox.list()).filter((one) => isOurs(one, place));
  return records.filter((old) =>
    rewritten.has(old.candidate) && !records.some((later) =>
      // An offline submit can drop a submission, but cannot cancel a ticket.
      (later.ticket !== null || old.ticket === null) &&
      contains(context, candidate, later.candidate) &&
      rewrittenBy(context, later.candidate, upstream).has(old.candidate)
    )
  );
}

/** Drops a submission that has no ticket. Otherwise returns its ticket, unless the queue has lost that. */
async function dropOrFindTicket(
  { context, outbox, session, warn }: Rewriting,
  record: SubmissionRecord,
  why: string,
): Promise<number | null> {
  const { signal } = context;
  const commit = record.candidate.slice(0, 12);
  if (await withdraw(session?.queue ?? null, record, { submissions: outbox, signal })) {
    warn(`dropped ${commit} from the outbox, because ${why}`);
    return null;
  }
  let { ticket } = record;
  if (session !== null) {
    const { queue } = session;
    const now = await readSnapshot(queue, signal);
    if (ticket !== null) return await ticketOf(queue, now.queue, record, ticket, signal) && ticket;
    const found = await findSubmission(queue, now, record.submission, record.since ?? null, signal);
    ticket = found && numberOf(found);
  }
  if (ticket === null) {
    warn(
      `this commit replaces ${commit}, which may be on its way to the origin and can still land. ` +
        `To withdraw it, run ${dropCommand(context, record)}`,
    );
  }
  return ticket;
}

/** @param tickets maps each ticket to the reason for cancelling it */
async function cancelAll(
  { context, session, warn }: Rewriting,
  tickets: ReadonlyMap<number, string>,
): Promise<LandingSession | null> {
  if (session === null) {
    for (const ticket of tickets.keys()) {
      warn(
        `this commit replaces ticket ${ticket}, which can still land. ` +
          `When the origin is reachable, run agentq cancel ${ticket}`,
      );
    }
    return null;
  }
  const { cancelIn } = await import("../deliver/cancel.ts");
  const { dependentsOfCancelled } = await import("../deliver/dependents.ts");
  const cancelled: number[] = [];
  for (const [ticket, why] of tickets) {
    const outcome = await cancelIn(context, session, ticket);
    if (outcome === "cancelled") {
      cancelled.push(ticket);
      warn(`cancelled ticket ${ticket}, because ${why}`);
    } else if (outcome === "on-branch" || outcome.message.landed) {
      warn(`this commit replaces ticket ${ticket}, ${HAS_LANDED}`);
    }
    session = { ...session, snapshot: await readSnapshot(session.queue, context.signal) };
  }
  for (const ticket of cancelled) {
    (await dependentsOfCancelled(context, session, ticket)).forEach(warn);
  }
  return session;
}

/** The refused ticket that began the work which the candidate continues. */
async function refusedOriginal(
  { context, candidate, place, outbox, session, replace }: Search,
  rewritten: ReadonlySet<Oid>,
  upstream: Oid | null,
): Promise<SubmitRequest["replaces"]> {
  const { signal, stateDirectory: state } = context;
  const repository = context.repository();
  const isRewritten = async (earlier: Oid, ticket: number, tip = upstream): Promise<boolean> =>
    ticket === replace || rewritten.has(earlier) ||
    (tip !== null && repository.objects.has(tip) && repository.objects.has(earlier) &&
      await repeatsChanges(repository, candidate, earlier, tip));

  // After `--no-wait`, nobody may have asked for the result.
  const isFinished = ({ ticket }: SubmissionRecord): boolean =>
    ticket !== null && session !== null && hasResult(session.snapshot, ticket);
  const { next = 0, early = [] } = session?.snapshot ?? {};
  const before = Math.max(next, ...early.map((entry) => numberOf(entry) + 1));
  const finished = before === 0 ? [] : (await outbox?.list({ before }) ?? []).filter(isFinished);
  for (const record of finished.filter((one) => isOurs(one, place)).slice(-MAX_UNREAD)) {
    const isRelevant = record.replaces
      ? recentRefusals(state, place).some(({ original }) =>
        original.ticket === record.replaces!.ticket
      )
      : !contains(context, candidate, record.candidate) &&
        await isRewritten(record.candidate, record.ticket!);
    if (!isRelevant) continue;
    const { queue, snapshot } = session!;
    const result = await findResult(queue, snapshot, record.ticket!, signal);
    if (result?.message.candidate === record.candidate) rememberResult(state, record, result);
  }

  for (const { ticket, candidate: refused, original, tip } of recentRefusals(state, place)) {
    if (original.candidate === candidate) continue;
    if (upstream !== null && contains(context, upstream, refused)) continue;
    const isContinued = contains(context, candidate, refused) ||
      await isRewritten(refused, ticket, upstream ?? tip);
    if (!isContinued) continue;
    // Work that is stacked on a waiting replacement is not another replacement.
    const isStacked = (await outbox?.list() ?? []).some((one) =>
      isOurs(one, place) && one.replaces?.ticket === original.ticket &&
      !isFinished(one) && one.candidate !== candidate &&
      contains(context, candidate, one.candidate)
    );
    if (!isStacked) return original;
  }
  return undefined;
}

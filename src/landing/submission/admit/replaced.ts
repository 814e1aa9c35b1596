/**
 * Finds the earlier submissions from the same clone that a candidate rewrites. deliver/withdraw.ts acts on them.
 *
 *   the earlier commit is…                    `submit`…
 *   in the outbox                             drops that submission
 *   waiting in the queue                      cancels its ticket
 *   either, and rebased without a change      also queues its copy, ahead of the candidate
 *   landed                                    has refused the candidate already, in own-work.ts
 *   refused for a conflict or by the gate     names it in `replaces`, so that the gate judges the rewrite as a merge
 *
 * The origin is asked only after the clone has shown that there is such a commit.
 */
import { isAgentqError } from "../../../errors.ts";
import { commitsBetween } from "../../../git/history/history.ts";
import type { Oid } from "../../../git/types.ts";
import { numberOf } from "../../chain/chain.ts";
import { findResult } from "../../chain/early.ts";
import { rewrittenCommits } from "../../integrate/provenance/reflog.ts";
import { repeatsChanges } from "../../integrate/provenance/repeats.ts";
import { isForQueue, isOwn, type SubmitPlace } from "../../outbox/matching.ts";
import type { SubmissionRecord } from "../../outbox/submissions.ts";
import type { SubmitRequest } from "../../submit/submit-request.ts";
import type { Context } from "../../call/context.ts";
import { type LandingSession, stateOrNull } from "../../call/session.ts";
import { recentRefusals, rememberResult } from "../conclude/refusals.ts";
import { readReflog, type ReflogEntry } from "../../../git/refs/reflog.ts";
import { readControl } from "../../lease/control.ts";
import { contains, orElse, upstreamOf } from "./clone-view.ts";
import type { Admission, Superseded } from "./types.ts";
import { stateOf } from "../../outbox/state.ts";

type Search = Pick<Admission, "context" | "place" | "outbox" | "session" | "replace">;

/** How many finished submissions are examined whose results this clone has not read. */
const MAX_UNREAD = 8;
/** Only the newest entries of HEAD's reflog are searched for resets. */
const MAX_ENTRIES = 500;

/** @throws `earlier-work`, `needs-sync`: see redone.ts */
export async function findSuperseded(
  admission: Admission,
  request: SubmitRequest,
): Promise<Superseded[]> {
  const { context, place, outbox, session, again, replace } = admission;
  const { candidate } = request;
  if (again || outbox === null) return [];
  const upstream = upstreamOf(admission);
  const rewritten = rewrittenBy(context, candidate, upstream);
  const resets = orElse([], () => resetsBefore(context, candidate, upstream, rewritten));
  if (rewritten.size + resets.length === 0) return [];
  const records = (await outbox.list()).filter((one) => isOurs(one, place));

  /** Whether an earlier submit has dealt with it, or was asked to keep it. */
  const isSettled = (old: SubmissionRecord, replaces: (later: Oid) => boolean): boolean =>
    records.some((later) =>
      // An offline submit can drop a submission, but cannot cancel a ticket.
      (later.ticket !== null || old.ticket === null) &&
      contains(context, candidate, later.candidate) && replaces(later.candidate)
    );

  async function copyOf(old: SubmissionRecord): Promise<Oid | null> {
    if (upstream === null || old.ticket === replace || old.pr !== undefined) return null;
    if (!await isWaiting(session, old, context.signal)) return null;
    const { rebasedCopy } = await import("../../integrate/provenance/rebased.ts");
    return orElse(
      null,
      () => rebasedCopy(context.repository(), old.candidate, candidate, upstream),
    );
  }

  const found: Superseded[] = [];
  for (const record of records) {
    const old = record.candidate;
    if (rewritten.has(old)) {
      if (isSettled(record, (later) => rewrittenBy(context, later, upstream).has(old))) continue;
      found.push({ record, copy: await copyOf(record) });
      continue;
    }
    const reset = resets.find(({ undone }) => undone.includes(old));
    if (!reset || contains(context, candidate, old)) continue;
    if (isSettled(record, (later) => contains(context, later, reset.made))) continue;
    const { isRedone } = await import("./redone.ts");
    if (await isRedone(admission, request, record, reset)) found.push({ record, copy: null });
  }
  return found;
}

/** HEAD was reset to an ancestor, which took `undone` off it. The next commit was `made`. */
export interface Reset {
  readonly undone: readonly Oid[];
  readonly to: Oid;
  readonly made: Oid;
}

/** The resets that were followed by one of the candidate's commits, or by an earlier version of one. */
function resetsBefore(
  context: Context,
  candidate: Oid,
  upstream: Oid | null,
  rewritten: ReadonlySet<Oid>,
): Reset[] {
  const clone = context.repository();
  const resets: Reset[] = [];
  let own: Set<Oid> | undefined;
  let next: ReflogEntry | null = null;
  for (const entry of upstream === null ? [] : readReflog(clone).slice(0, MAX_ENTRIES)) {
    if (!entry.message.startsWith("reset: ")) {
      next = entry.message.startsWith("commit") ? entry : null;
      continue;
    }
    own ??= new Set([...commitsBetween(clone.objects, upstream!, candidate), ...rewritten]);
    if (!next?.old || !own.has(next.new) || !entry.old || !contains(context, entry.old, next.old)) {
      continue;
    }
    const undone = commitsBetween(clone.objects, next.old, entry.old);
    resets.push({ undone, to: next.old, made: next.new });
  }
  return resets;
}

/** Whether the submission is known to be on its way. Offline, that is unknown for a ticket. */
export async function isWaiting(
  session: LandingSession | null,
  record: SubmissionRecord,
  signal: AbortSignal,
): Promise<boolean> {
  const state = stateOf(record, session?.snapshot);
  if (state !== "queued" || session === null) return state === "saved";
  const { cancelled } = await readControl(session.queue, session.snapshot.lock, signal);
  return !cancelled.includes(record.ticket!);
}

/** The request's `replaces`. */
export async function findRefusedOriginal(
  search: Search,
  candidate: Oid,
): Promise<SubmitRequest["replaces"]> {
  if (stateOrNull(search.context) === null) return undefined;
  const upstream = upstreamOf(search);
  const rewritten = rewrittenBy(search.context, candidate, upstream);
  return await refusedOriginal(search, candidate, rewritten, upstream).catch(ifMissing);
}

/** A shallow or partial clone may lack what the comparison needs. */
function ifMissing(error: unknown): undefined {
  if (!isAgentqError(error, "object-missing")) throw error;
}

const rewrittenBy = (context: Context, commit: Oid, upstream: Oid | null): Set<Oid> =>
  orElse(new Set(), () => rewrittenCommits(context.repository(), commit, upstream));

const isOurs = (record: SubmissionRecord, place: SubmitPlace): boolean =>
  isOwn(record, place) && isForQueue(record, place);

/** The refused ticket that began the work which the candidate continues. */
async function refusedOriginal(
  { context, place, outbox, session, replace }: Search,
  candidate: Oid,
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
  const isFinished = (record: SubmissionRecord): boolean =>
    stateOf(record, session?.snapshot) === "finished";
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

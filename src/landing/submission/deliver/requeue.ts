/** Gives an earlier submission a new ticket when a rebase has moved it below the candidate without changing it. */
import type { Oid } from "../../../git/types.ts";
import { systemClock } from "../../../platform/clock.ts";
import { hasResult } from "../../chain/early.ts";
import { rebasedCopy } from "../../integrate/provenance/rebased.ts";
import { readControl } from "../../lease/control.ts";
import type { SubmitPlace } from "../../outbox/matching.ts";
import { isDue, type Outbox, type SubmissionRecord } from "../../outbox/submissions.ts";
import { save } from "../../submit/save.ts";
import type { Context } from "../../call/context.ts";
import type { LandingSession } from "../../call/session.ts";

interface Rebase {
  readonly context: Context;
  readonly candidate: Oid;
  readonly place: SubmitPlace;
  readonly outbox: Outbox;
  readonly session: LandingSession | null;
}

/**
 * Saves the rebased copy of a waiting submission in the outbox, with the same options. It is delivered before the
 * candidate. The old ticket cannot stay instead: later commits that edit its lines would conflict with it.
 * @returns the copy, or null if nothing was saved
 * @throws `object-missing`
 */
export async function requeueRebased(
  { context, candidate, place, outbox, session }: Rebase,
  old: SubmissionRecord,
  upstream: Oid,
): Promise<Oid | null> {
  const { signal } = context;
  if (old.pr !== undefined || !await isWaiting(session, old, signal)) return null;
  const copy = rebasedCopy(context.repository(), old.candidate, candidate, upstream);
  if (copy === null) return null;
  const options = { clock: systemClock, me: old.submitter, submissions: outbox, signal };
  const { record } = await save({ ...old, candidate: copy }, place, options);
  outbox.setReported(record, true);
  return copy;
}

async function isWaiting(
  session: LandingSession | null,
  record: SubmissionRecord,
  signal: AbortSignal,
): Promise<boolean> {
  if (record.ticket === null) return isDue(record);
  // An offline submit cannot cancel the old ticket, so that one still lands.
  if (session === null) return false;
  const { queue, snapshot } = session;
  if (hasResult(snapshot, record.ticket)) return false;
  return !(await readControl(queue, snapshot.lock, signal)).cancelled.includes(record.ticket);
}

/** `wait`: waits for one ticket, landing meanwhile. */
import type * as z from "zod/mini";
import { AgentqError } from "../../errors.ts";
import { numberOf } from "../chain/chain.ts";
import { hasResult } from "../chain/early.ts";
import { REASONS } from "../chain/reasons.ts";
import { readSnapshot, type Snapshot } from "../chain/snapshot.ts";
import { documentOfCancelled, documentOfQueued, withWarnings } from "../documents.ts";
import { anothersTicket, waitForTicket } from "../lander/wait-for-ticket.ts";
import { isForQueue } from "../outbox/matching.ts";
import { ticketOf } from "../submit/resume.ts";
import type { Outbox, SubmissionRecord } from "../outbox/submissions.ts";
import { charge } from "../outbox/wait-for-holder.ts";
import type { ResultDocument } from "../schemas.ts";
import { suggestMerge, warnOfConflict } from "../submission/conclude/conflicts.ts";
import type { Context } from "../call/context.ts";
import { landerOptionsOf } from "../call/lander-setup.ts";
import { type Call, waitOptions } from "../call/options.ts";
import { forget } from "../submission/conclude/cleanup.ts";
import { deliverOutbox } from "../submission/deliver/saved.ts";
import { concludeResult, stopRuns } from "../submission/conclude/results.ts";
import { rememberResult } from "../submission/conclude/refusals.ts";
import {
  afterInterruptedRun,
  isToBeCancelled,
  type LandingSession,
  outboxOrNull,
  placeOfQueue,
  warnInto,
} from "../call/session.ts";
import { openSessionOfTicket } from "../call/branch.ts";

export const OPTIONS = waitOptions;

export async function run(
  context: Call<ResultDocument>,
  options: z.output<typeof OPTIONS>,
  ticket: number,
): Promise<ResultDocument> {
  context.rateLimitWaitMs = options.waitTimeout * 1000;
  const submissions = await outboxOrNull(context);
  const listed = await submissions?.list({ undelivered: true });
  const session = await openSessionOfTicket(context, ticket, { cached: true });
  const { queue } = session;
  const budget = { left: options.waitTimeout * 1000 };
  const { snapshot } = submissions
    ? await deliverOutbox(context, session, submissions, { budget, listed })
    : session;
  // Fail before waiting if the ticket number now belongs to another submission.
  const [own] = submissions ? await ownOf(context, session, submissions, snapshot, ticket) : [];
  if (own?.isDefault && !queue.isDefault && snapshot.tip === null && !hasResult(snapshot, ticket)) {
    throw new AgentqError(
      "branch-unknown",
      `ticket ${ticket} cannot land, because its branch ${queue.names.branchName} was renamed or deleted`,
      {
        hint:
          `To queue it for the new default branch, run agentq submit --candidate ${own.candidate}.`,
        details: { ticket, candidate: own.candidate },
      },
    );
  }
  const warnings: string[] = [];
  const warn = warnInto(context, warnings);
  const willLand = budget.left > 0 && options.jobs > 0;
  await warnOfConflict(
    context,
    { ...session, snapshot },
    { ticket, willLand, regenerates: own !== undefined && budget.left > 0 },
    warn,
  );
  let waits = "";
  const lander = {
    ...landerOptionsOf(context, options, session),
    ...await afterInterruptedRun(context, session, warn),
  };
  const result = await charge(budget, () =>
    waitForTicket(queue, snapshot, ticket, {
      ...lander,
      timeout: budget.left,
      onWaiting: (text) => waits = text,
      onNote: context.aside ?? context.progress.line,
    }));
  if (result === null) {
    const entry = await queue.chains.find("queue", snapshot.queue!, ticket, context.signal);
    const { candidate, agentq } = entry.message;
    const what = { candidate, drops: agentq?.drops ?? [] };
    const cancelled = await isToBeCancelled(context, queue, ticket);
    if (cancelled) await stopRuns(context, session, ({ last }) => last === ticket);
    const pending = cancelled
      ? documentOfCancelled(what, ticket)
      : documentOfQueued(what, ticket, "still queued", waits);
    const document = withWarnings(pending, warnings);
    await context.report(document, { queueFlags: queue.options });
    return document;
  }
  const reported = submissions ? await ownOf(context, session, submissions, snapshot, ticket) : [];
  for (const record of reported) rememberResult(context.stateDirectory, record, result);
  const concluded = await concludeResult(context, session, result);
  if (reported.length > 0 && concluded.reason === REASONS.merge && budget.left > 0) {
    const { submitRegenerated } = await import("./tickets/regenerated.ts");
    const refused = { document: concluded, records: reported, submissions: submissions! };
    const next = await submitRegenerated(context, session, refused, { options, budget, warnings });
    if (next) return next;
  }
  const document = withWarnings(concluded, warnings);
  suggestMerge(context, session, document);
  if (await context.report(document, { queueFlags: queue.options }) && reported.length > 0) {
    await forget(context, submissions!, reported);
    const { updateClone } = await import("../submission/conclude/update-clone.ts");
    await updateClone(context, session, document);
  }
  return document;
}

/**
 * This machine's records for the ticket.
 * @throws `ticket-unknown` if the queue was recreated and the recorded number now belongs to another submission
 */
async function ownOf(
  context: Context,
  { queue }: LandingSession,
  submissions: Outbox,
  snapshot: Snapshot,
  ticket: number,
): Promise<SubmissionRecord[]> {
  const place = placeOfQueue(context, queue);
  const records = (await submissions.list().catch(() => [])).filter((record) =>
    record.ticket === ticket && isForQueue(record, place)
  );
  if (records.length === 0) return [];
  const { queue: head } = ticket > numberOf(snapshot.queue)
    ? await readSnapshot(queue, context.signal)
    : snapshot;
  // The ticket does not exist yet. The wait reports that after it reads the queue again.
  if (ticket > numberOf(head)) return [];
  const known: SubmissionRecord[] = [];
  for (const record of records) {
    if (await ticketOf(queue, head, record, ticket, context.signal) !== null) known.push(record);
  }
  if (known.length === 0) throw anothersTicket(queue, ticket, records[0]!.candidate);
  return known;
}

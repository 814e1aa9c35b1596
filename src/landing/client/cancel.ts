/** `cancel`: marks a ticket so that it is refused when it reaches the front of the queue. */
import * as z from "zod/mini";
import { systemClock } from "../../platform/clock.ts";
import type { ResultEntry } from "../chain/chain.ts";
import { documentOfResult, withWarnings } from "../documents.ts";
import { isOnBranch, requestCancel } from "../lease/operator.ts";
import type { CancelDocument, ResultDocument } from "../schemas.ts";
import { participantId } from "../submit/participant.ts";
import { isSame } from "../outbox/matching.ts";
import type { Context } from "./context.ts";
import type { Call } from "./options.ts";
import { dependentsOfCancelled } from "./outbox/dependents.ts";
import { stopRuns } from "./results.ts";
import { type LandingSession, outboxOrNull, placeOfQueue, warnOfWeave } from "./session.ts";
import { openSessionOfTicket } from "./tickets/branch.ts";

export const OPTIONS = z.object({});

type Document = CancelDocument | ResultDocument;

export async function run(
  context: Call<Document>,
  _options: unknown,
  ticket: number,
): Promise<Document> {
  const session = await openSessionOfTicket(context, ticket);
  const outcome = await cancelIn(context, session, ticket);
  let document: Document = typeof outcome === "string"
    ? { schema: "agentq.cancel/1", ticket, cancelled: outcome === "cancelled" }
    : documentOfResult(outcome);
  if ((typeof outcome === "string" ? outcome : outcome.message.reason) === "cancelled") {
    const warnings = await dependentsOfCancelled(context, session, ticket);
    for (const warning of warnings) context.progress.warn(warning);
    document = withWarnings(document, warnings);
  }
  if (outcome === "cancelled") {
    document = withWarnings(document, await warnOfWeave(context, session));
  }
  await context.report(document);
  return document;
}

/**
 * Cancels a ticket and stops its checks on this machine.
 * @returns its result if it has one; `on-branch` if it has landed without a result so far, or the host is landing it
 */
export async function cancelIn(
  context: Context,
  session: LandingSession,
  ticket: number,
): Promise<"cancelled" | "on-branch" | ResultEntry> {
  const { signal } = context;
  const { queue, snapshot } = session;
  if (await isOnBranch(queue, snapshot, ticket, signal)) return "on-branch";
  const options = { clock: systemClock, by: participantId(), signal };
  const result = await requestCancel(queue, snapshot, ticket, options);
  if (result === "announced") return "on-branch";
  await stopRuns(
    context,
    session,
    ({ first, last }) =>
      last < snapshot.next || (result === "cancelled" && first <= ticket && ticket <= last),
  );
  if (result === "cancelled") {
    // The user knows of the cancellation. Mark it as reported, so that the next submit queues a new ticket.
    const outbox = await outboxOrNull(context);
    const place = placeOfQueue(context, queue);
    for (const record of await outbox?.list().catch(() => []) ?? []) {
      if (record.ticket === ticket && isSame(record, place)) outbox!.setReported(record, true);
    }
  }
  return result;
}

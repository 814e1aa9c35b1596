/** `cancel`: marks a ticket so that it is refused when it reaches the front of the queue. */
import * as z from "zod/mini";
import { openSessionOfTicket } from "../call/branch.ts";
import { type Call, text } from "../call/options.ts";
import { warnOfWeave } from "../call/session.ts";
import { assertValidReason } from "../chain/decisions.ts";
import { documentOfResult, withWarnings } from "../documents.ts";
import type { CancelDocument, ResultDocument } from "../schemas.ts";
import { cancelIn } from "../submission/deliver/cancel.ts";
import { dependentsOfCancelled } from "../submission/deliver/dependents.ts";
import { closeRefused } from "./review/decline.ts";
import { cancelWithAlternatives } from "../submission/resolution/cancel.ts";

export { cancelIn };

export const OPTIONS = z.object({ reason: z.optional(text) });

type Document = CancelDocument | ResultDocument;

export async function run(
  context: Call<Document>,
  options: unknown,
  ticket: number,
): Promise<Document> {
  const { reason = null } = OPTIONS.parse(options ?? {});
  assertValidReason(reason ?? "");
  const session = await openSessionOfTicket(context, ticket);
  const outcome = await cancelWithAlternatives(context, session, ticket);
  const decision = typeof outcome !== "string" &&
    await closeRefused(context, session, outcome, reason);
  if (decision) {
    if (decision.kind === "approved") return await run(context, options, decision.as);
    const closed: Document = { schema: "agentq.cancel/1", ticket, cancelled: true, decision };
    await context.report(closed);
    return closed;
  }
  if (outcome === "cancelled" && reason !== null) {
    context.progress.warn("the reason was not recorded, because the ticket was still waiting");
  }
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

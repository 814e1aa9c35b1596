/** `cancel`: marks a ticket so that it is refused when it reaches the front of the queue. */
import * as z from "zod/mini";
import { openSessionOfTicket } from "../call/branch.ts";
import type { Call } from "../call/options.ts";
import { warnOfWeave } from "../call/session.ts";
import { documentOfResult, withWarnings } from "../documents.ts";
import type { CancelDocument, ResultDocument } from "../schemas.ts";
import { cancelIn } from "../submission/deliver/cancel.ts";
import { dependentsOfCancelled } from "../submission/deliver/dependents.ts";

export { cancelIn };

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

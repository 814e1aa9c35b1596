/** Answers a repeated `submit` with the commit's earlier result instead of a new ticket. */
import { taskOrTicketName } from "../../../queue/chain/task-names.ts";
import { withWarnings } from "../../../reports/documents/documents.ts";
import { REASONS, tipOfResult } from "../../../lander/loop/result.ts";
import { isSame } from "../../../clone/outbox/matching.ts";
import type { Outbox } from "../../../clone/outbox/submissions.ts";
import type { ResultDocument } from "../../../reports/documents/schemas.ts";
import { ignoredOptions } from "../../../clone/enqueue/resubmit.ts";
import type { SubmitRequest } from "../../../clone/enqueue/submit-request.ts";
import { suggestMerge } from "./conflicts.ts";
import type { Call } from "../../call/options.ts";
import { earlierResult } from "./results.ts";
import { type LandingSession, placeOfQueue } from "../../call/session.ts";
import { remember, report } from "./finished.ts";
import { spell } from "../../../../advice/spell.ts";
import { submitFlags } from "../../../clone/outbox/request.ts";

/** Reports the commit's landing or, with `includeRefusal`, its refusal on this tip with these options. Null if there is none. */
export async function reportEarlier(
  context: Call<ResultDocument>,
  session: LandingSession,
  outbox: Outbox,
  request: SubmitRequest,
  { includeRefusal, warnings }: { includeRefusal: boolean; warnings: readonly string[] },
): Promise<ResultDocument | null> {
  const { queue, snapshot } = session;
  const { candidate } = request;
  const result = await earlierResult(context, session, candidate);
  if (result === null) return null;
  const { ticket, landed, reason } = result.message;
  const place = placeOfQueue(context, queue);
  const records = (await outbox.list({ candidate })).filter((one) => isSame(one, place));
  if (!landed) {
    // A submission that is still recorded is resumed in the usual way.
    if (!includeRefusal || records.length > 0 || reason === REASONS.cancelled) return null;
    // The verdict may be different on another tip.
    if (tipOfResult(result.message) !== snapshot.tip) return null;
    const entry = await queue.chains.find("queue", snapshot.queue!, ticket, context.signal);
    if (ignoredOptions(entry, request).length > 0) return null;
  }
  context.progress.line(
    `${candidate.slice(0, 12)} was submitted before, as ${
      taskOrTicketName(result.message.agentq?.number, ticket)
    }` +
      (landed ? "" : ". To queue it again, add --again."),
  );
  const own = records.filter((one) => one.ticket === ticket);
  const queued = { session, ticket, outbox, records: own, submitted: { request } };
  const document = withWarnings(await remember(context, queued, result), warnings);
  suggestMerge(context, session, document);
  const again = spell("submit", submitFlags(request, context.repository().head().oid), {
    again: true,
  });
  // Scripts retry a failed check by this command, so an offer to install stays in the report.
  const command = reason === REASONS.verify ? again : document.command ?? again;
  return await report(context, queued, landed ? document : { ...document, command });
}

/** Lets `wait` go on like a waiting `submit` after its own ticket was refused for conflicts in generated files. */
import type * as z from "zod/mini";
import { termsOf } from "../../outbox/request.ts";
import type { Outbox, SubmissionRecord } from "../../outbox/submissions.ts";
import type { WaitBudget } from "../../outbox/wait-for-holder.ts";
import type { ResultDocument } from "../../schemas.ts";
import type { Call, waitOptions } from "../../call/options.ts";
import { forget } from "../../submission/conclude/cleanup.ts";
import { type LandingSession, warnInto } from "../../call/session.ts";
import { OPTIONS, submitPrepared } from "../submit.ts";
import { requestAfterRefusal } from "../../submission/conclude/repair.ts";

interface Refused {
  readonly document: ResultDocument;
  /** This machine's records of the ticket. There is at least one. */
  readonly records: readonly SubmissionRecord[];
  readonly submissions: Outbox;
}

interface Waiting {
  readonly options: z.output<typeof waitOptions>;
  readonly budget: WaitBudget;
  readonly warnings: string[];
}

/** Returns the document of the new ticket, or null if the refusal stands. */
export async function submitRegenerated(
  context: Call<ResultDocument>,
  session: LandingSession,
  { document, records, submissions }: Refused,
  { options, budget, warnings }: Waiting,
): Promise<ResultDocument | null> {
  const request = await requestAfterRefusal(context, session, document, {
    request: { candidate: document.candidate, ...termsOf(records[0]!) },
    tries: { merges: 0, regenerations: 0 },
    attempts: 1,
    onlyIfGenerated: true,
    warn: warnInto(context, warnings),
    budget,
  });
  if (request === null) return null;
  await forget(context, submissions, records);
  const rest = OPTIONS.parse({ ...options, waitTimeout: budget.left / 1000, attempts: 1 });
  return await submitPrepared(context, rest, { request, isRepeat: false, warnings, session });
}

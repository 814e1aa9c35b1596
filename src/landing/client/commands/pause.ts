/** `pause`: stops landing. Submissions are still accepted and wait. */
import * as z from "zod/mini";
import { systemClock } from "../../../platform/clock.ts";
import { pauseQueue } from "../../queue/lease/operator.ts";
import type { ControlDocument } from "../../reports/documents/schemas.ts";
import { participantId } from "../../clone/enqueue/participant.ts";
import { type Call, flag, text } from "../call/options.ts";
import { openSession, warnOfWeave } from "../call/session.ts";
import { nameOfUser } from "../../clone/working-copy/identity.ts";

export const OPTIONS = z.object({ reason: z.optional(text), allowUrgent: flag });

export async function run(
  context: Call<ControlDocument>,
  { reason, allowUrgent = false }: z.input<typeof OPTIONS>,
): Promise<ControlDocument> {
  const session = await openSession(context);
  const { queue, snapshot } = session;
  const paused = await pauseQueue(queue, snapshot, reason ?? null, {
    clock: systemClock,
    allowUrgent,
    by: participantId(),
    person: nameOfUser(context.repositoryOrNull()),
    signal: context.signal,
  });
  const branch = queue.names.branchName;
  const warnings = await warnOfWeave(context, session);
  const document: ControlDocument = {
    schema: "agentq.control/1",
    branch,
    paused,
    acceptedTip: null,
    ...(warnings.length > 0 && { warnings }),
  };
  await context.report(document, { queueFlags: queue.options });
  return document;
}

/** `scrub`: takes credentials and dependency folders out of the unlanded commits. */
import * as z from "zod/mini";
import { resolveCommit } from "../../../git/refs/revision.ts";
import { inQueueFor } from "../call/queue-for.ts";
import type { ScrubDocument } from "../../clone/guard/schemas.ts";
import { scrub } from "../../clone/working-copy/scrub.ts";
import { type Call, text } from "../call/options.ts";
import { isUnreachable } from "../submission/deliver/offline.ts";
import { openSession } from "../call/session.ts";
import { destinationOf } from "../submission/admit/guard.ts";

export const OPTIONS = z.object({
  /** Default: HEAD. */
  revision: z.optional(text),
  /** The ids of findings to keep. */
  accept: z._default(z.array(text), []),
});

export function run(
  context: Call<ScrubDocument>,
  options: z.output<typeof OPTIONS>,
): Promise<ScrubDocument> {
  return inQueueFor(context, { is: "worktree" }, (call) => scrubCommit(call, options));
}

async function scrubCommit(
  context: Call<ScrubDocument>,
  { revision = "HEAD", accept }: z.output<typeof OPTIONS>,
): Promise<ScrubDocument> {
  const repository = context.repository();
  const commit = resolveCommit(repository, revision);
  const session = await openSession(context).catch((error) =>
    isUnreachable(error) ? null : Promise.reject(error)
  );
  const document = await scrub(repository, commit, destinationOf(context, session), accept);
  for (const warning of document.warnings) context.progress.warn(warning);
  await context.report(document);
  return document;
}

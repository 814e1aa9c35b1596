/** `wait --key`: waits for a job's task, from any clone. */
import * as z from "zod/mini";
import { assertValidKey } from "../../../call/key.ts";
import { type Call, waitMsOf, waitOptions } from "../../../call/options.ts";
import { withBranchOf } from "../../../call/queue-for.ts";
import type { ResultDocument } from "../../../../reports/documents/result-schema.ts";
import { findKey } from "../../overview/find-key.ts";
import { run as waitForTask } from "../../wait.ts";
import { silenceAfter } from "./silence.ts";
import type { OriginUse } from "../../../call/context.ts";

export const OPTIONS = z.extend(waitOptions, { key: z.string() });

export const originUse = (options: z.output<typeof OPTIONS>): OriginUse => ({
  rateLimitWaitMs: waitMsOf(options),
  silenceLimit: silenceAfter(options.waitTimeout),
});

/** @throws `task-unknown` */
export async function run(
  context: Call<ResultDocument>,
  { key, ...options }: z.output<typeof OPTIONS>,
): Promise<ResultDocument> {
  assertValidKey(key);
  // This call may have to run the task's checks.
  const withTags = context.repositoryOrNull()?.shallow.size === 0;
  const { call, session: found, task: { ticket } } = await findKey(context, key, { withTags });
  // The clone may have a ticket of that number on another branch.
  return await withBranchOf(call, () => waitForTask(call, { ...options, found }, ticket));
}

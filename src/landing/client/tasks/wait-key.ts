/** `wait --key`: waits for a job's task, from any clone. */
import * as z from "zod/mini";
import { assertValidKey } from "../../call/key.ts";
import { followLine } from "../../call/line.ts";
import { type Call, waitOptions } from "../../call/options.ts";
import { openSession } from "../../call/session.ts";
import type { ResultDocument } from "../../result-schema.ts";
import { taskOfKey } from "../overview/task-documents.ts";
import { run as waitForTask } from "../wait.ts";

export const OPTIONS = z.extend(waitOptions, { key: z.string() });

/** @throws `task-unknown` */
export async function run(
  context: Call<ResultDocument>,
  { key, ...options }: z.output<typeof OPTIONS>,
): Promise<ResultDocument> {
  assertValidKey(key);
  await followLine(context);
  context.rateLimitWaitMs = options.waitTimeout * 1000;
  const session = await openSession(context, { cached: true });
  const { ticket } = await taskOfKey(context, session, key);
  // The clone may have a ticket of that number on another branch.
  return await waitForTask(context, {
    ...options,
    openQueue: () => openSession(context, { cached: true }),
  }, ticket);
}

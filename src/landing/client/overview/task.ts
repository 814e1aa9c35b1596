/** `status N` and `status --key`: what has become of one task. */
import * as z from "zod/mini";
import { AgentqError } from "../../../errors.ts";
import { openSessionOfTicket } from "../../call/branch.ts";
import type { Context } from "../../call/context.ts";
import { assertValidKey } from "../../call/key.ts";
import type { Call } from "../../call/options.ts";
import { openSession } from "../../call/session.ts";
import type { TaskStatusDocument } from "../../tasks/ledger/schema.ts";
import { taskOfKey, tasksOfResults } from "./task-documents.ts";

export const OPTIONS = z.object({ key: z.optional(z.string()) });

/** @throws `task-unknown` */
export async function run(
  context: Call<TaskStatusDocument>,
  { key }: z.output<typeof OPTIONS>,
  ticket: number,
): Promise<TaskStatusDocument> {
  assertValidKey(key);
  const document = key === undefined
    ? await taskOfNumber(context, ticket)
    : await taskOfKey(context, await openSession(context, { cached: true }), key);
  await context.report(document);
  return document;
}

async function taskOfNumber(context: Context, ticket: number): Promise<TaskStatusDocument> {
  const session = await openSessionOfTicket(context, ticket, { cached: true });
  const [document] = await tasksOfResults(context, session, [{ ticket }]);
  if (document) return document;
  throw new AgentqError("task-unknown", `${session.queue.names.branchName} has no task ${ticket}`, {
    details: { number: ticket },
  });
}

/** Finds the ticket that `approve --key` means: that of the key's task, or of its revert if that waits for approval. */
import * as z from "zod/mini";
import { assertValidKey } from "../../call/key.ts";
import type { Call } from "../../call/options.ts";
import { revertedTicket } from "../../../clone/tasks/ledger/derive.ts";
import { ledgerFrom } from "../../submission/sharing/lookup.ts";
import { findKey } from "../overview/find-key.ts";

export const OPTIONS = z.object({ key: z.string() });

/** @throws `task-unknown` */
export async function run(
  context: Call<unknown>,
  { key }: z.output<typeof OPTIONS>,
): Promise<{ ticket: number; branch: string }> {
  assertValidKey(key);
  const { call, session, task } = await findKey(context, key);
  if (task.state !== "landed") return task;
  const { tasks } = await ledgerFrom(call, session, { keys: [key] });
  const revert = tasks.findLast((one) =>
    one.needs === "approval" && revertedTicket(one) === task.ticket
  );
  if (revert === undefined) return task;
  const { ticket } = revert.last;
  context.progress.line(`task ${task.number} has landed, and ticket ${ticket} would revert it`);
  return { ticket, branch: task.branch };
}

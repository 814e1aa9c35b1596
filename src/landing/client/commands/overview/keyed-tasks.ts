/** The tasks of many keys at once. It reads the checkpoint's index, so its cost does not grow with the queue's age. */
import * as z from "zod/mini";
import type { OriginUse } from "../../call/context.ts";
import type { Call } from "../../call/options.ts";
import { openSession } from "../../call/session.ts";
import { ledgerFrom } from "../../submission/sharing/lookup.ts";
import { newestOfKeys } from "../../../clone/tasks/ledger/document.ts";
import type { TaskStatusDocument } from "../../../clone/tasks/ledger/schema.ts";
import { documentsOf } from "./task-documents.ts";

export const OPTIONS = z.object({ keys: z.array(z.string()) });

export const originUse = (): OriginUse => ({ onlyReads: true, rateLimitWaitMs: 0 });

export async function run(
  context: Call<TaskStatusDocument>,
  { keys }: z.output<typeof OPTIONS>,
): Promise<TaskStatusDocument[]> {
  const session = await openSession(context, { cached: true });
  const ledger = await ledgerFrom(context, session, { keys });
  return await documentsOf(context, session, ledger, newestOfKeys(ledger, keys));
}

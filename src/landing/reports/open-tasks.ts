/** Reads the last results of the open tasks, for `log --open` and the report. */
import { findResult } from "../queue/chain/early.ts";
import type { QueueView } from "../clone/tasks/ledger/read.ts";
import type { TaskStatusDocument } from "../clone/tasks/ledger/schema.ts";
import { type Finished, finished } from "./history.ts";

export type OpenResult = Finished & { readonly status: TaskStatusDocument };

/** Those that need something, newest first. */
export async function resultsOfOpen(
  { queue, snapshot }: QueueView,
  open: readonly TaskStatusDocument[],
  signal: AbortSignal,
): Promise<OpenResult[]> {
  const results: OpenResult[] = [];
  for (const status of open.filter(({ needs }) => needs).sort((a, b) => b.ticket - a.ticket)) {
    const result = await findResult(queue, snapshot, status.ticket, signal);
    if (result === null) continue;
    // A result from weave repeats nothing of its ticket.
    const ticket = result.message.agentq?.submittedAt === undefined
      ? await queue.chains.find("queue", snapshot.queue!, status.ticket, signal)
      : undefined;
    results.push({ ...finished(result, ticket), status });
  }
  return results;
}

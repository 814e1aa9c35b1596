/** Reads which reverts have been tried in vain on a broken branch. */
import type { Context } from "../../call/context.ts";
import { hasResult } from "../../../queue/chain/early.ts";
import type { ResultDocument } from "../../../reports/documents/result-schema.ts";
import { isFailedRevert } from "../../../clone/tasks/ledger/derive.ts";
import type { QueueView } from "../../../clone/tasks/ledger/read.ts";
import { sharedTaskOf } from "../../../clone/tasks/refresh.ts";
import { lastTicket, type Task } from "../../../clone/tasks/task.ts";
import { adviseOnBreakage } from "../../../lander/train/broken/advice.ts";
import {
  recordedFailedReverts,
  withFailedReverts,
} from "../../../lander/train/broken/failed-reverts.ts";
import { withNewSnapshot } from "../../call/session.ts";
import { ledgerFrom } from "./lookup.ts";

/** The names of those tasks that are such reverts. It makes a request only if the branch was blamed for one of them. */
export async function failedRevertsAmong(
  context: Context,
  view: QueueView,
  tasks: readonly Task[],
): Promise<Set<string>> {
  const refused = tasks.filter((task) => lastTicket(task).branchWasBroken);
  if (refused.length === 0) return new Set();
  const tickets = refused.flatMap((task) => lastTicket(task).ticket ?? []);
  const isCurrent = tickets.every((ticket) => hasResult(view.snapshot, ticket));
  const current = isCurrent ? view : await withNewSnapshot(context, view);
  const ledger = await ledgerFrom(context, current, { tickets });
  const failed = refused.filter((task) => {
    const shared = sharedTaskOf(ledger, task);
    return shared !== undefined && isFailedRevert(shared);
  });
  return new Set(failed.map(({ name }) => name));
}

/** A refusal is never rewritten, so it may offer a revert that has failed since. This takes that offer out. */
export async function withCurrentOffer<Document extends ResultDocument>(
  context: Context,
  { queue, snapshot }: QueueView,
  document: Document,
): Promise<Document> {
  const { broken, ticket } = document;
  if (!broken?.commits.length || !hasResult(snapshot, ticket!)) return document;
  const failed = await recordedFailedReverts(queue.chains, snapshot, broken.check, context.signal);
  return { ...document, ...adviseOnBreakage(ticket!, withFailedReverts(broken, failed)) };
}

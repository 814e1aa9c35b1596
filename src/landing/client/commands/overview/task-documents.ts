/** Reads the documents of tasks for a call. */
import { AgentqError } from "../../../../errors.ts";
import type { Context } from "../../call/context.ts";
import { reaches } from "../../call/session.ts";
import { readRemoved } from "../../../queue/chain/removed.ts";
import type { ResultDocument } from "../../../reports/documents/result-schema.ts";
import { ledgerFrom, readerOf } from "../../submission/sharing/lookup.ts";
import { union } from "../../../clone/tasks/inherit.ts";
import {
  hasKey,
  keyOfTask,
  type Ledger,
  type SharedTask,
} from "../../../clone/tasks/ledger/derive.ts";
import { documentOfTask } from "../../../clone/tasks/ledger/document.ts";
import type { QueueView } from "../../../clone/tasks/ledger/read.ts";
import type { TaskStatusDocument } from "../../../clone/tasks/ledger/schema.ts";

export async function documentsOf(
  context: Context,
  { queue, snapshot: { tip, removedHead } }: QueueView,
  ledger: Ledger,
  tasks: readonly SharedTask[],
): Promise<TaskStatusDocument[]> {
  const reader = readerOf(context, queue);
  const documents = tasks.map((task) => documentOfTask(ledger, task, reader));
  if (removedHead === undefined || tip === null) return documents;
  const { commits } = await readRemoved(queue.origin, removedHead, context.signal);
  for (const document of documents) {
    const { landed } = document;
    if (landed && commits.has(landed) && !await reaches(context, queue.origin, tip, landed)) {
      document.removed = true;
    }
  }
  return documents;
}

/** The tasks of some results, each once and in their order. */
export async function tasksOfResults(
  context: Context,
  view: QueueView,
  results: readonly Pick<ResultDocument, "ticket">[],
): Promise<TaskStatusDocument[]> {
  const tickets = results.flatMap(({ ticket }) => ticket ?? []);
  const ledger = await ledgerFrom(context, view, { tickets });
  const tasks = union(tickets.flatMap((ticket) => ledger.taskOf(ticket) ?? []));
  return await documentsOf(context, view, ledger, tasks);
}

/** @throws `task-unknown` */
export async function taskOfKey(
  context: Context,
  view: QueueView,
  key: string,
): Promise<TaskStatusDocument> {
  const ledger = await ledgerFrom(context, view, { keys: [key] });
  const task = ledger.tasks.findLast((one) => hasKey(one, key)) ??
    ledger.tasks.findLast((one) => keyOfTask(one) === key);
  if (task) return (await documentsOf(context, view, ledger, [task]))[0]!;
  throw new AgentqError(
    "task-unknown",
    `no task of ${view.queue.names.branchName} has the key ${JSON.stringify(key)}`,
    { details: { key } },
  );
}

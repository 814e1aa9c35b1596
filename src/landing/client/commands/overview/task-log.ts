/** `log --tasks`: one document for each task, or one for each change of a task. */
import * as z from "zod/mini";
import { AgentqError } from "../../../../errors.ts";
import type { Context, OriginUse } from "../../call/context.ts";
import { type Call, flag, integer, seconds, text } from "../../call/options.ts";
import { openSession } from "../../call/session.ts";
import { numberOf } from "../../../queue/chain/chain.ts";
import { readDecisions } from "../../../queue/chain/decision-log.ts";
import type { Snapshot } from "../../../queue/chain/snapshot.ts";
import { pollQueue } from "../../../reports/follow.ts";
import { endedSince, finishedTickets } from "../../../reports/history.ts";
import { startOfPeriod } from "../../../reports/period.ts";
import { ledgerFrom } from "../../submission/sharing/lookup.ts";
import { isUnfinished, newestTicket } from "../../../clone/tasks/ledger/derive.ts";
import { tasksDeciding } from "../../../clone/tasks/ledger/document.ts";
import { headsOf } from "../../../clone/tasks/ledger/open.ts";
import type { QueueView } from "../../../clone/tasks/ledger/read.ts";
import type { TaskStatusDocument } from "../../../clone/tasks/ledger/schema.ts";
import { documentsOf } from "./task-documents.ts";

export const OPTIONS = z.object({
  /** Only the tasks of this many of the newest results, and those in the queue. */
  number: z.optional(integer(0)),
  /** A period such as `12h`. The open tasks are listed however old they are. */
  since: z.optional(text),
  open: flag,
  follow: flag,
  poll: z.optional(seconds(0.01)),
});
type Options = z.output<typeof OPTIONS>;

const isOpen = ({ state, needs }: TaskStatusDocument): boolean =>
  state === "queued" || needs !== null;

const oldestFirst = (documents: TaskStatusDocument[]): TaskStatusDocument[] =>
  documents.sort((a, b) => a.ticket - b.ticket);

export const originUse = ({ follow }: Options): OriginUse => ({
  onlyReads: true,
  rateLimitWaitMs: follow ? Infinity : 0,
});

/** @throws `usage` */
export async function run(
  context: Call<TaskStatusDocument>,
  options: Options,
): Promise<TaskStatusDocument[]> {
  const { number = Infinity, since, open, follow } = options;
  const time = since === undefined ? undefined : startOfPeriod(since);
  if (follow && open) {
    throw new AgentqError("usage", "--follow cannot be combined with --open", {
      hint: "--follow --since 0s starts with the open tasks.",
    });
  }
  const session = await openSession(context, { cached: true });
  const { next } = session.snapshot;
  const from = Math.max(0, next - number);
  const all = time === undefined
    ? await changedFrom(context, session, open || follow ? next : from)
    : await changedSince(context, session, time);
  if (follow) return await followTasks(context, session, all, options);
  const documents = all.filter((task) => open ? isOpen(task) : task.ticket >= from).reverse();
  for (const document of documents) await context.report(document, { total: next });
  return documents;
}

/** The open tasks, those of `tickets`, and those whose fate depends on the ticket `from` or a later one. */
async function changedFrom(
  context: Context,
  view: QueueView,
  from: number,
  tickets: readonly number[] = [],
): Promise<TaskStatusDocument[]> {
  const ledger = await ledgerFrom(context, view, { from, tickets });
  const named = new Set(tickets.map(ledger.taskOf));
  const tasks = ledger.tasks.filter((task) =>
    named.has(task) ||
    tasksDeciding(ledger, task).some((one) => isUnfinished(one) || newestTicket(one) >= from)
  );
  return oldestFirst(await documentsOf(context, view, ledger, tasks));
}

/** What an open task needs can change without a record of its own, so all of those count. */
async function changedSince(
  context: Context,
  view: QueueView,
  time: number,
): Promise<TaskStatusDocument[]> {
  const { signal } = context;
  const { queue, snapshot } = view;
  let from = snapshot.next;
  for await (
    const { result } of endedSince(finishedTickets(queue.chains, snapshot, Infinity, signal), time)
  ) {
    from = Math.min(from, numberOf(result));
  }
  let { decisions } = await readDecisions(queue, snapshot, signal);
  if (decisions.every(({ at }) => at >= time)) {
    ({ decisions } = await readDecisions(queue, snapshot, signal, "all"));
  }
  const decided = decisions.filter(({ at }) => at >= time).map(({ ticket }) => ticket);
  return (await changedFrom(context, view, from, decided))
    .filter((task) => isOpen(task) || task.endedAt === null || task.updatedAt >= time);
}

/** Reports changes until the call is aborted, or until the caller fails to receive one. */
async function followTasks(
  context: Call<TaskStatusDocument>,
  { queue, snapshot }: QueueView,
  first: readonly TaskStatusDocument[],
  { since, poll }: Options,
): Promise<[]> {
  const { signal, progress } = context;
  let known = since === undefined ? first : [];
  async function report(documents: readonly TaskStatusDocument[]): Promise<boolean> {
    const reported = new Set(known.map((task) => JSON.stringify(task)));
    known = documents;
    for (const task of documents) {
      if (!reported.has(JSON.stringify(task)) && !await context.report(task)) return false;
    }
    return true;
  }
  async function read(now: Snapshot, before: Snapshot): Promise<readonly TaskStatusDocument[]> {
    const hasExpired = known.some(({ reservedUntil }) => (reservedUntil ?? Infinity) <= Date.now());
    if (!hasExpired && headsOf(now) === headsOf(before) && now.lockHead === before.lockHead) {
      return known;
    }
    const open = known.filter(isOpen).map(({ number }) => number);
    return await changedFrom(
      context,
      { queue, snapshot: now },
      Math.min(before.next, now.next),
      open,
    );
  }

  if (!await report(first)) return [];
  progress.update(`waiting for changes on ${queue.names.branchName}`);
  const options = { pollMs: poll && poll * 1000, signal, onWarning: progress.warn };
  for await (const documents of pollQueue(queue, snapshot, options, read)) {
    if (!await report(documents)) break;
  }
  return [];
}

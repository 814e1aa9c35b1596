/** Before `wait` says that all work has landed, this makes each landing news again that somebody else has reverted. */
import { groupBy } from "../../../../../platform/group-by.ts";
import { firstUnreadTicket, isWatched } from "../../../../clone/tasks/revert-watch.ts";
import type { Result } from "../../../../clone/tasks/task-event.ts";
import { lastTicket, type Task } from "../../../../clone/tasks/task.ts";
import type { Call } from "../../../call/options.ts";
import { openSession } from "../../../call/session.ts";
import { tasksOf } from "../../../call/tasks.ts";
import { callOn, ownTasks, queueKey } from "../find.ts";
import { unlessUnreadable, unreportedReverts } from "../reverted.ts";
import type { Survey } from "../survey.ts";
import { msLeft, type WaitState } from "./observe.ts";

/** A `wait` with nothing else to do must not hang on an origin that does not answer. */
const CONNECT_MS = { least: 2000, most: 10_000 };

/** Returns whether it has found any. */
export async function noteReverts(state: WaitState): Promise<boolean> {
  let hasNews = false;
  for (const tasks of groupBy(ownTasks(state.context).filter(isWatched), queueKey).values()) {
    if (await unlessUnreadable(state.context, () => searchQueue(state, tasks))) hasNews = true;
  }
  return hasNews;
}

async function searchQueue(state: WaitState, tasks: Task[]): Promise<boolean> {
  const { context, round } = state;
  const patience = Math.min(Math.max(msLeft(state), CONNECT_MS.least), CONNECT_MS.most);
  const newest = tasks.at(-1)!;
  const opened = round.surveys.find(({ address }) => queueKey(address) === queueKey(newest)) ??
    await connect(context as Call<unknown>, newest, patience);
  if (opened === null) return false;
  const { call, session } = opened;
  const note = (task: Task, result: Result): Promise<unknown> =>
    tasksOf(context).record(task.name, { kind: "result-read", key: lastTicket(task), result });
  const found = await unreportedReverts(call, session, tasks);
  for (const { task, revert } of found) {
    await note(task, { is: "reverted", by: revert.last.ticket });
  }
  const from = session.snapshot.next;
  if (from > (firstUnreadTicket(tasks) ?? -1)) await note(newest, { is: "standing", before: from });
  return found.length > 0;
}

/** Null if the origin does not answer in time. */
async function connect(
  context: Call<unknown>,
  task: Task,
  timeoutMs: number,
): Promise<Pick<Survey, "call" | "session"> | null> {
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), timeoutMs);
  const signal = AbortSignal.any([context.signal, late.signal]);
  const call = callOn<unknown>(Object.create(context, { signal: { value: signal } }), task);
  call.onlyReads = true;
  try {
    return { call, session: await openSession(call, { cached: true }) };
  } catch (error) {
    if (!late.signal.aborted) throw error;
    return null;
  } finally {
    clearTimeout(timer);
  }
}

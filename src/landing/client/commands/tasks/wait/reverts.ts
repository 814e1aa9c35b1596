/** Before `wait` says that all work has landed, this makes each landing news again that somebody else has reverted. */
import { isAgentqError, orElse } from "../../../../../errors.ts";
import type { Oid } from "../../../../../git/types.ts";
import { isChangelog } from "../../../../../merge/names/changelog.ts";
import { groupBy } from "../../../../../platform/group-by.ts";
import { holds, isMerge } from "../../../../clone/tasks/holdings.ts";
import { describeTask } from "../../../../clone/tasks/naming.ts";
import { firstUnreadTicket, isWatched } from "../../../../clone/tasks/revert-watch.ts";
import type { Result } from "../../../../clone/tasks/task-event.ts";
import { lastTicket, type Task, taskState } from "../../../../clone/tasks/task.ts";
import { listedPathsOf } from "../../../../integrate/provenance/commits.ts";
import type { ResultDocument } from "../../../../reports/documents/schemas.ts";
import { unlessFailed } from "../../../call/optional.ts";
import type { Call } from "../../../call/options.ts";
import { openSession } from "../../../call/session.ts";
import { tasksOf } from "../../../call/tasks.ts";
import { callOn, ownTasks, queueKey } from "../shared/find.ts";
import { revertsByGit, unreportedReverts } from "./reverted.ts";
import type { Survey } from "./survey.ts";
import { msLeft, type WaitState } from "./observe.ts";
import { findRemoval } from "./removed.ts";
import { outageOf } from "./silence.ts";
import { derive } from "../../../call/context.ts";

/** A `wait` with nothing else to do must not hang on an origin that does not answer. */
const CONNECT_MS = { least: 2000, most: 30_000 } as const;

/** Returns whether it has found any. A landing that a force-push has removed gives the round its verdict instead. */
export async function noteReverts(state: WaitState): Promise<boolean> {
  let hasNews = false;
  const silentUrls = new Set<string>();
  for (const tasks of groupBy(ownTasks(state.context).filter(isWatched), queueKey).values()) {
    const { url } = tasks.at(-1)!;
    if (silentUrls.has(url)) continue;
    const found = await unlessFailed(state.context, null, () => searchQueue(state, tasks));
    if (state.round.verdict) return false;
    if (found === "silent") silentUrls.add(url);
    else if (found) hasNews = true;
  }
  return hasNews;
}

async function searchQueue(state: WaitState, tasks: Task[]): Promise<boolean | "silent"> {
  const { context, round } = state;
  const newest = tasks.at(-1)!;
  const opened = round.surveys.find(({ address }) => queueKey(address) === queueKey(newest)) ??
    await connect(context as Call<unknown>, newest, msLeft(state));
  if (opened === null) {
    context.progress.warn("the origin did not answer, so a revert of your tasks would be missed.");
    return "silent";
  }
  const { call, session } = opened;
  const removal = await findRemoval(call, session, tasks);
  if (removal) {
    const removed = removal.tasks.map((task) => lastTicket(task).landed);
    state.landings = state.landings.filter(({ landed }) => !removed.includes(landed!));
    round.verdict = removal.verdict;
    return false;
  }
  const note = (task: Task, result: Result): Promise<unknown> =>
    tasksOf(context).record(task.name, { kind: "result-read", key: lastTicket(task), result });
  const found = await unreportedReverts(call, session, tasks);
  for (const { task, revert } of found) {
    await note(task, { is: "reverted", by: revert.last.ticket });
  }
  const others = tasks.filter((task) => !found.some((one) => one.task === task));
  const byGit = await revertsByGit(call, session, others);
  for (const { task, commit } of byGit) await note(task, { is: "reverted", by: commit });
  const from = session.snapshot.next;
  if (from > (firstUnreadTicket(tasks) ?? -1)) await note(newest, { is: "standing", before: from });
  return found.length + byGit.length > 0;
}

/** Null if the origin does not answer in time. */
async function connect(
  context: Call<unknown>,
  task: Task,
  ms: number,
): Promise<Pick<Survey, "call" | "session"> | null> {
  const late = new AbortController();
  const limit = Math.min(Math.max(ms, CONNECT_MS.least), CONNECT_MS.most);
  const timer = setTimeout(() => late.abort(), limit);
  const signal = AbortSignal.any([context.signal, late.signal]);
  const outage = outageOf(context, task.url);
  let isOpen = false;
  const call = callOn(derive(context, { signal }), task, {
    onlyReads: true,
    silenceLimit: (silentMs) =>
      isOpen ? context.silenceLimit!(silentMs) : silentMs >= outage.patienceMs,
  });
  try {
    const session = await openSession(call, { cached: true });
    isOpen = true;
    outage.end();
    return { call, session };
  } catch (error) {
    if (isAgentqError(error, "origin-timeout")) outage.note();
    else if (!late.signal.aborted) throw error;
    return null;
  } finally {
    clearTimeout(timer);
  }
}

/** Only warns of a revert if one of this worktree's tasks is built on it, and changes one of its files. */
export function warnIfBuiltOn(
  context: Call<unknown>,
  { undone, number, ticket }: ResultDocument,
): boolean {
  const revert = undone?.commit;
  if (!revert || context.repositoryOrNull() === null) return false;
  const clone = context.repository();
  // Unrelated tasks share a changelog.
  const pathsOf = (oid: Oid): string[] =>
    orElse([], () => listedPathsOf(clone.objects, oid)).filter((path) => !isChangelog(path));
  const reverted = new Set(pathsOf(revert));
  const isAnswer = (oid: Oid): boolean =>
    !isMerge(clone, oid) && pathsOf(oid).some((path) => reverted.has(path)) &&
    holds(clone, oid, revert);
  const later = ownTasks(context).findLast((task) =>
    taskState(task) !== "given-up" && task.commits.some(isAnswer)
  );
  if (later === undefined) return false;
  context.progress.warn(
    `task ${number ?? ticket} was reverted, and ${
      describeTask(later)
    } has since changed the same files. ${undone.why ?? ""}`.trimEnd(),
  );
  return true;
}

/**
 * What `agentq hook` tells an agent about its worktree's refusals, alerts and overlaps, once each. A notice holds no report, because agent
 * programs give its text the authority of an instruction. So a refusal that was `told` is not yet `seen`.
 */
import fs from "node:fs";
import { spell } from "../../../../../advice/spell.ts";
import { lockOpen } from "../../../../../platform/fs/flock.ts";
import { duePath, isDue, setDue } from "../../../../clone/tasks/due.ts";
import { noteShown } from "../../../../clone/tasks/events.ts";
import type { QueueView } from "../../../../clone/tasks/ledger/read.ts";
import { describeTask, wordsFor } from "../../../../clone/tasks/naming.ts";
import {
  alertOf,
  hasFailedCheck,
  hasUntoldAlert,
  hasUntoldNews,
  hasUntoldRefusal,
  isUndecided,
  lastTicket,
  type Task,
  tasksAbove,
  tasksBelow,
  taskState,
} from "../../../../clone/tasks/task.ts";
import { REASONS } from "../../../../queue/chain/reasons.ts";
import {
  createContext,
  derive,
  followingSettings,
  type RepositoryOpener,
  type Settings,
} from "../../../call/context.ts";
import type { Call } from "../../../call/options.ts";
import { tasksOf } from "../../../call/tasks.ts";
import { watchedTickets } from "../../../submission/background/registry.ts";
import { type OverlapNotice, overlapNotice } from "../../overlap/notice.ts";
import { describeAlert } from "./alerts.ts";
import { ANY_BRANCH, ownTasks } from "../shared/find.ts";
import { refreshQueuesOf, reminderOf } from "./reminders.ts";

export { NO_PROMPTS } from "../../../submission/background/environment.ts";

/** The agent waits for the hook, so the origin gets no longer than this. */
const ORIGIN_MS = 3000;
/** Programs cut a long text off. The next call names the other tasks. */
const MAX_NAMED = 5;

/**
 * Passes any news to `say`, and only then records it as told. So a call that is killed loses nothing.
 * Of parallel calls, only one does anything.
 * @param interrupts `say` would wake the agent or send it back, which an overlap is no reason for
 */
export async function tellNews(
  settings: Settings,
  open: RepositoryOpener,
  say: (text: string) => void,
  interrupts: boolean,
): Promise<void> {
  const context = silentCall(settings, open);
  const { gitDir } = context.repository();
  const fd = fs.openSync(duePath(gitDir), "r");
  try {
    if (lockOpen(fd, "exclusive") === false || fs.fstatSync(fd).nlink === 0 || !isDue(gitDir)) {
      return;
    }
    let hasTold = false;
    try {
      const views = needsOrigin(context) ? await readOrigin(context) : [];
      const overlap = interrupts ? null : await overlapNotice(context, views).catch(() => null);
      await tell(context, say, overlap);
      hasTold = true;
    } finally {
      // A writer changes the record first, and this file second. In the opposite order, no change can be missed.
      fs.rmSync(duePath(gitDir), { force: true });
      const tasks = ownTasks(context);
      if (tasks.some(hasUntoldNews)) setDue(gitDir, hasTold ? "now" : "later");
      else if (tasks.some(isUndecided)) setDue(gitDir, "later");
    }
  } finally {
    fs.closeSync(fd);
    context.close();
  }
}

function silentCall(settings: Settings, open: RepositoryOpener): Call<unknown> {
  const ignore = (): void => {};
  const progress = { update: ignore, line: ignore, remedy: ignore, stream: ignore, warn: ignore };
  const context = createContext(settings, open, AbortSignal.timeout(ORIGIN_MS), progress);
  const report = (): Promise<boolean> => Promise.resolve(true);
  return derive(followingSettings(context), { given: {}, warnings: [], report });
}

/** Whether a task waits whose refusal no waiter would record. */
function needsOrigin(context: Call<unknown>): boolean {
  const tasks = ownTasks(context);
  if (tasks.some(hasUntoldRefusal)) return false;
  const watched = watchedTickets(context.stateDirectory, context.repository().workTree);
  return tasks.some((task) => isUndecided(task) && !watched.includes(lastTicket(task).ticket!));
}

/** A later call tries again after any failure. */
function readOrigin(context: Call<unknown>): Promise<QueueView[]> {
  return new Promise((resolve) => {
    context.signal.addEventListener("abort", () => resolve([]));
    refreshQueuesOf(context, ownTasks(context).filter(isUndecided)).then(
      resolve,
      () => resolve([]),
    );
  });
}

async function tell(
  context: Call<unknown>,
  say: (text: string) => void,
  overlap: OverlapNotice | null,
): Promise<void> {
  const tasks = ownTasks(context);
  const untold = tasks.filter(hasUntoldRefusal);
  const reminder = reminderOf(context);
  const isStopped = (task: Task): boolean => ["refused", "reopened"].includes(taskState(task));
  // The notice about a task covers those that it blocks.
  const isCovered = (task: Task): boolean => tasksBelow(tasks, task).some(isStopped);
  const hasAlert = (task: Task): boolean =>
    [task, ...tasksBelow(tasks, task)].some((one) => alertOf(one) === "stuck");
  const news = untold.filter((task) =>
    taskState(task) !== "blocked" || !isCovered(task) && !hasAlert(task)
  );
  const alerted = tasks.filter(hasUntoldAlert).slice(0, MAX_NAMED);
  const lines = reminder?.needAgent.length === 0 && news.length > 0
    ? [reminder.text]
    : news.slice(0, MAX_NAMED).map((task) => noticeOf(task, tasks));
  lines.push(...alerted.filter((task) => !isCovered(task)).map(describeAlert));
  lines.push(...overlap?.lines ?? []);
  if (lines.length > 0) say(lines.map((line) => `agentq: ${line}`).join("\n"));
  overlap?.markTold();
  for (const task of alerted) {
    await noteShown(tasksOf(context), task, { of: "alert", alert: alertOf(task)! });
  }
  const postponed = news.slice(MAX_NAMED);
  for (const task of untold.filter((one) => !postponed.includes(one))) {
    await noteShown(tasksOf(context), task, { of: "hook" });
  }
}

/** It makes statements, because a model may take a command in added text for an injection. */
function noticeOf(task: Task, tasks: readonly Task[]): string {
  const { reason, closed, needsChanges } = lastTicket(task);
  // Another client may have written any text as the reason.
  const known = Object.values(REASONS).find((one) => one === reason) ?? "refused";
  const why = needsChanges ? "changes requested" : closed === undefined ? known : "cancelled";
  const blocks = tasksAbove(tasks, task).length > 0 ? " Tasks built on it are blocked." : "";
  const fact = `${describeTask(task)} did not land: ${why}.${blocks}`;
  const needsRepair = needsChanges ||
    closed === undefined && (hasFailedCheck(task) || reason === REASONS.merge);
  const command = spell(needsRepair ? "reopen" : "wait", ANY_BRANCH, ...wordsFor(task));
  return needsRepair
    ? `${fact} \`${command}\` sets your unfinished edits aside and shows why. ` +
      "They return after you submit the fix. Edits made without `reopen` become a new task."
    : `${fact} \`${command}\` shows why, and what to do next.`;
}

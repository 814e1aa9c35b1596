/** What `start`, `reopen` and `abandon` report. */
import { spell } from "../../../../../advice/spell.ts";
import { readMergeHeads } from "../../../../../git/merge-state/merge-state.ts";
import type { Context } from "../../../call/context.ts";
import type { Call } from "../../../call/options.ts";
import { tasksOf } from "../../../call/tasks.ts";
import { REASONS } from "../../../../queue/chain/reasons.ts";
import { fieldsFor } from "../../../../clone/tasks/naming.ts";
import {
  type Attempt,
  isOpen,
  lastTicket,
  type Task,
  tasksBelow,
  taskState,
} from "../../../../clone/tasks/task.ts";
import { type Draft, listDrafts } from "../../../../clone/working-copy/switch/drafts.ts";
import { readNotes } from "../../../../clone/working-copy/switch/notes.ts";
import { ANY_BRANCH, followedTasks } from "./find.ts";
import { recoverTasks } from "./recover.ts";
import type { TaskDocument, WaitDocument } from "./schemas.ts";
import { WITHDRAWAL } from "../../../../queue/chain/reasons.ts";
import { worktreeName } from "../../../call/session.ts";

export type Outcome = Pick<TaskDocument, "outcome" | "branch"> & Partial<TaskDocument>;

export const RESOLVE =
  "Edit the conflicted files so that the changes of both sides remain. Avoid git stash, which ends the merge.";
export const RESOLVE_MOVED =
  `${RESOLVE} Delete any line that only a task which you gave up has added.`;

/** How to resolve the conflicts of work that has moved off the task `name`. */
export function adviceOnMove(tasks: readonly Task[], name: string | null): string {
  const task = tasks.find((one) => one.name === name);
  const line = task ? [task, ...tasksBelow(tasks, task)] : [];
  return line.some((one) => taskState(one) === "given-up") ? RESOLVE_MOVED : RESOLVE;
}

/** Adds to `advice` which of the conflicted files are generated, and so must not be edited. */
export async function exceptGenerated(context: Context, advice: string): Promise<string> {
  const { adviceOnGenerated } = await import("../../../../clone/working-copy/regenerate.ts");
  const { remote, branch, signal } = context;
  const options = { remote, branch, signal };
  const generated = await adviceOnGenerated(context.repository(), context.origin, options);
  return generated ? `${advice} ${generated}` : advice;
}

export const about = (task: Task): Pick<TaskDocument, "task" | "number" | "title"> => ({
  ...fieldsFor(task),
  title: task.title,
});

/** The worktree knows the branch, and a repair knows its title. */
export const nextSubmit = (message?: string): string =>
  spell("submit", { message, background: true }, ANY_BRANCH);

export const draftsOfWorktree = (context: Context): Draft[] =>
  listDrafts(context.repository()).filter(({ worktree }) => worktree === worktreeName(context));

export const ownDrafts = (context: Context): TaskDocument["drafts"] =>
  draftsOfWorktree(context).map(({ name }) => ({
    draft: name,
    command: spell("reopen", name, ANY_BRANCH),
  }));

export async function reporting(
  context: Call<TaskDocument>,
  work: () => Promise<Outcome>,
): Promise<TaskDocument> {
  await recoverTasks(context);
  const { outcome, ...rest } = await work();
  const repository = context.repository();
  const drafts = ownDrafts(context);
  const returning = readNotes(repository).detour?.draft;
  const document: TaskDocument = {
    schema: "agentq.task/1",
    outcome,
    task: null,
    title: null,
    head: repository.head().oid,
    merging: readMergeHeads(repository.gitDir).length > 0,
    conflicts: [],
    draft: listDrafts(repository).find(({ commit }) => commit === returning)?.name ?? null,
    drafts,
    abandoned: [],
    queued: [],
    hint: null,
    warnings: context.warnings,
    ...(outcome === "reopened" && failureOfWithdrawn(tasksOf(context).get(rest.task!))),
    ...rest,
  };
  await context.report(document);
  return document;
}

function failureOfWithdrawn(task: Task | null): Pick<TaskDocument, "failedOutput"> {
  const last = task && lastTicket(task);
  const isWithdrawn = last?.reason === null || last?.reason === REASONS.cancelled;
  return isWithdrawn && last.failedOutput ? { failedOutput: last.failedOutput } : {};
}

export function openTasksOf(context: Context): WaitDocument["open"] {
  return followedTasks(context).filter(isOpen).map((task) => ({
    ...fieldsFor(task),
    title: task.title,
    branch: task.branch,
    ticket: lastTicket(task).ticket,
    state: taskState(task),
    ...(taskState(task) === "refused" && { reason: reasonOf(lastTicket(task)) }),
  }));
}

function reasonOf({ reason, withdrawn, needsChanges }: Attempt): string {
  if (needsChanges) return "declined";
  return withdrawn ? WITHDRAWAL : reason!;
}

/** What a submit takes from a task's record before it has opened a queue. */
import type { Oid } from "../../../../git/types.ts";
import type { Context } from "../../call/context.ts";
import { printableRemote, worktreeOf } from "../../call/session.ts";
import { tasksOf } from "../../call/tasks.ts";
import { rewrittenCommits } from "../../../integrate/provenance/reflog.ts";
import { holds, orElse } from "../../../clone/tasks/holdings.ts";
import { labelOf } from "../../../clone/tasks/naming.ts";
import { continuesReopened } from "../../../clone/tasks/reopened.ts";
import { isOpen, lastTicket, type Task, taskState } from "../../../clone/tasks/task.ts";

/** The task that this worktree is repairing. */
export function reopenedTask(context: Context): Task | undefined {
  const clone = context.repository();
  const [head, { worktree = null }] = [clone.head().oid, worktreeOf(context)];
  return tasksOf(context).list().findLast((task) =>
    task.worktree === worktree && head !== null &&
    continuesReopened(clone, task, head, null)
  );
}

/** Whether a merge into this commit repairs a task. After a conflict, `submit` starts one without `reopen`. */
export const isRepairOf = (context: Context, commit: Oid): boolean =>
  reopenedTask(context) !== undefined ||
  tasksOf(context).list().some((task) =>
    task.shared && task.head === commit && taskState(task) === "refused"
  );

/** If the call names no branch, and the candidate continues a task of another one, the call goes to that branch. */
export function inheritBranch(context: Context, candidate: Oid, named: unknown): void {
  if (context.branch !== null) return;
  const clone = context.repository();
  const remote = printableRemote(context);
  const tasks = tasksOf(context).list()
    .filter((task) => task.remote === remote && task.namespace === context.namespace)
    .sort((a, b) => b.updatedAt - a.updatedAt);
  const isElsewhere = (task: Task): boolean =>
    isOpen(task) && !task.isDefault && task.branch !== null;
  if (!tasks.some(isElsewhere)) return;

  const usual = orElse(null, () => clone.refs.get(`refs/remotes/${context.remote}/HEAD`));
  const rewritten = orElse(new Set<Oid>(), () => rewrittenCommits(clone, candidate, usual));
  const isHeld = ({ head }: Task): boolean =>
    rewritten.has(head) || holds(clone, candidate, head) && !(usual && holds(clone, usual, head));
  // A commit may be meant for several branches, so a waiting task counts only if it is rewritten.
  const isContinued = (task: Task): boolean =>
    isElsewhere(task) && isHeld(task) &&
    (lastTicket(task).reason !== null || rewritten.has(task.head)) &&
    !tasks.some((other) => other.isDefault && isHeld(other) && holds(clone, other.head, task.head));
  const task = tasks.find(({ name }) => name === named) ?? reopenedTask(context) ??
    tasks.find(isContinued);
  if (task === undefined || !isElsewhere(task)) return;
  Object.assign(context, { branch: task.branch });
  context.progress.line(`${labelOf(task)} is for the branch ${task.branch}`);
}

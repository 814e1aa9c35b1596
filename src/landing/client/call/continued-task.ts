/** Finds the task that a commit continues, by the clone's records alone. */
import { orElse } from "../../../errors.ts";
import { readMergeHeads } from "../../../git/merge-state/merge-state.ts";
import { resolveCommit } from "../../../git/refs/revision.ts";
import type { Oid } from "../../../git/types.ts";
import { holds } from "../../clone/tasks/holdings.ts";
import { labelOf } from "../../clone/tasks/naming.ts";
import { continuesReopened } from "../../clone/tasks/reopened.ts";
import { isOpen, lastTicket, type Task } from "../../clone/tasks/task.ts";
import { lastNamedBranch, lastSeenHead } from "../../clone/working-copy/last-seen-default.ts";
import { lastSeenTip } from "../../clone/working-copy/switch/lines.ts";
import { readNotes } from "../../clone/working-copy/switch/notes.ts";
import { rewrittenCommits } from "../../integrate/provenance/reflog.ts";
import type { QueueFacts } from "./choose-queue.ts";
import type { Context } from "./context.ts";
import { printableRemote, worktreeName } from "./session.ts";
import { tasksOf } from "./tasks.ts";

/** The task that this worktree is repairing. */
export function reopenedTask(context: Context): Task | undefined {
  const clone = context.repository();
  const [head, worktree] = [clone.head().oid, worktreeName(context)];
  return tasksOf(context).list().findLast((task) =>
    task.worktree === worktree && head !== null &&
    continuesReopened(clone, task, head, null)
  );
}

const isElsewhere = (task: Task): boolean =>
  isOpen(task) && !task.isDefault && task.branch !== null;

/**
 * Undefined unless that task is of another branch than the default one.
 * @param named the task that the caller says the commit repairs or builds on
 */
export function continuedTask(
  context: Context,
  revision: string,
  named: string | number | undefined,
): QueueFacts["task"] {
  const clone = context.repositoryOrNull();
  if (clone === null) return undefined;
  const remote = printableRemote(context);
  const tasks = tasksOf(context).list()
    .filter((task) => task.remote === remote && task.namespace === context.namespace)
    .sort((a, b) => b.updatedAt - a.updatedAt);
  if (!tasks.some(isElsewhere)) return undefined;

  const commit = orElse(
    null,
    () => resolveCommit(clone, revision),
    "revision-unknown",
    "object-missing",
  );
  // The command reports this, or fetches the commit.
  if (commit === null) return undefined;
  // The next commit concludes a merge that is in progress.
  const parents = [commit, ...revision === "HEAD" ? readMergeHeads(clone.gitDir) : []];
  const usual = orElse(null, () => lastSeenTip(clone, context.remote, "HEAD"));
  const rewritten = orElse(new Set<Oid>(), () => rewrittenCommits(clone, commit, usual));
  const isHeld = ({ head }: Task): boolean =>
    rewritten.has(head) ||
    parents.some((one) => holds(clone, one, head)) && !(usual && holds(clone, usual, head));
  // A commit may be meant for several branches, so a waiting task counts only if it is rewritten.
  const isContinued = (task: Task): boolean =>
    isElsewhere(task) && isHeld(task) &&
    (lastTicket(task).reason !== null || rewritten.has(task.head)) &&
    !tasks.some((other) => other.isDefault && isHeld(other) && holds(clone, other.head, task.head));
  // A task stays queued while `reopen --with` has its merge with a ticket ahead checked out.
  const { task: resolved, resolving } = readNotes(clone).detour ?? {};
  const isResolution = resolving && holds(clone, commit, resolving.ours) &&
    parents.some((one) => holds(clone, one, resolving.theirs));
  const meant = tasks.find(({ name }) => name === named) ?? reopenedTask(context) ??
    tasks.find(({ name }) => isResolution && name === resolved);
  const task = meant ?? tasks.find(isContinued);
  if (task === undefined || !isElsewhere(task)) return undefined;
  // A commit on top of a stopped release may be its repair, or the team's next task.
  const isInDoubt = !meant && !rewritten.has(task.head) && parents.length === 1 &&
    task.branch === lastSeenHead(clone, remote);
  const rival = isInDoubt && lastNamedBranch(clone, remote);
  return {
    label: labelOf(task),
    branch: task.branch!,
    ...(rival && rival !== task.branch && { rival }),
  };
}

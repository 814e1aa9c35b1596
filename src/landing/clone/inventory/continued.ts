/** Finds the task that a commit continues, by the clone's records alone. */
import { orElse } from "../../../errors.ts";
import { readMergeHeads } from "../../../git/merge-state/merge-state.ts";
import { resolveCommit } from "../../../git/refs/revision.ts";
import { redactUrl } from "../../../git/transport/remote.ts";
import { formsIn, holds } from "../tasks/holdings.ts";
import { labelOf } from "../tasks/naming.ts";
import { continuesReopened } from "../tasks/reopened.ts";
import { isOpen, lastTicket, type Task } from "../tasks/task.ts";
import { lastNamedBranch, lastSeenHead } from "../working-copy/last-seen-default.ts";
import { lastSeenTip } from "../working-copy/switch/lines.ts";
import { readNotes } from "../working-copy/switch/notes.ts";
import type { ContinuedTask, View } from "./inventory.ts";

/** The task that the worktree is repairing. */
export function reopenedIn({ clone, tasks, worktree }: View): Task | undefined {
  const head = clone.head().oid;
  return tasks.findLast((task) =>
    task.worktree === worktree && head !== null && continuesReopened(clone, task, head, null)
  );
}

const isElsewhere = (task: Task): boolean =>
  isOpen(task) && !task.isDefault && task.branch !== null;

/** @param named the task that the caller says the commit repairs or builds on */
export function continuedTask(
  view: View,
  revision: string,
  named: string | number | undefined,
): ContinuedTask | null {
  const { clone } = view;
  const tasks = view.tasks.filter(view.isOfOrigin).sort((a, b) => b.updatedAt - a.updatedAt);
  if (!tasks.some(isElsewhere)) return null;

  const commit = orElse(
    null,
    () => resolveCommit(clone, revision),
    "revision-unknown",
    "object-missing",
  );
  // The command reports this, or fetches the commit.
  if (commit === null) return null;
  // The next commit concludes a merge that is in progress.
  const parents = [commit, ...revision === "HEAD" ? readMergeHeads(clone.gitDir) : []];
  const usual = orElse(null, () => lastSeenTip(clone, view.remote, "HEAD"));
  const formOf = formsIn(clone, parents, usual);
  const isRewritten = (task: Task): boolean => formOf(task) === "rewritten";
  const isHeld = (task: Task): boolean =>
    isRewritten(task) || formOf(task) === "same" && !(usual && holds(clone, usual, task.head));
  // A commit may be meant for several branches, so a waiting task counts only if it is rewritten.
  const isContinued = (task: Task): boolean =>
    isElsewhere(task) && isHeld(task) && (lastTicket(task).reason !== null || isRewritten(task)) &&
    !tasks.some((other) => other.isDefault && isHeld(other) && holds(clone, other.head, task.head));
  // A task stays queued while `reopen --with` has its merge with a ticket ahead checked out.
  const { task: resolved, resolving } = readNotes(clone).detour ?? {};
  const isResolution = resolving && holds(clone, commit, resolving.ours) &&
    parents.some((one) => holds(clone, one, resolving.theirs));
  const meant = tasks.find(({ name }) => name === named) ?? reopenedIn(view) ??
    tasks.find(({ name }) => isResolution && name === resolved);
  const task = meant ?? tasks.find(isContinued);
  if (task === undefined || !isElsewhere(task)) return null;
  // A commit on top of a stopped release may be its repair, or the team's next task.
  const remote = redactUrl(view.remote);
  const isInDoubt = !meant && !isRewritten(task) && parents.length === 1 &&
    task.branch === lastSeenHead(clone, remote);
  const rival = isInDoubt ? lastNamedBranch(clone, remote) : null;
  return {
    label: labelOf(task),
    branch: task.branch!,
    rival: rival === task.branch ? null : rival,
  };
}

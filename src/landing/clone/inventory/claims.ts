/** Reads the facts from which target.ts chooses a branch. */
import { orElse } from "../../../errors.ts";
import { commitsBetween, isAncestor, mergeBases } from "../../../git/history/history.ts";
import { resolveCommit } from "../../../git/refs/revision.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import { once, onDemand } from "../../../platform/on-demand.ts";
import { redactUrl } from "../../../git/transport/remote.ts";
import { currentVersions, hasTask, holds } from "../tasks/holdings.ts";
import { labelOf } from "../tasks/naming.ts";
import { lastTicket, type Task } from "../tasks/task.ts";
import { lastNamedBranch, lastSeenHead } from "../working-copy/last-seen-default.ts";
import { currentLine, hasLeftLine, lastSeenTip } from "../working-copy/switch/lines.ts";
import { arrivalOfTask } from "./arrivals.ts";
import { continuedTask } from "./continued.ts";
import { readDeclared } from "./declared.ts";
import type { Claims, HeldTask, View } from "./inventory.ts";
import { readUpstream } from "./upstream.ts";

export interface About {
  /** HEAD's line and tasks say nothing about a commit outside HEAD. */
  readonly revision?: string | undefined;
  /** The task that the caller says the commit repairs or builds on. */
  readonly names?: string | number | undefined;
}

export function readClaims(view: View, { revision = "HEAD", names }: About = {}): Claims {
  const { clone, remote } = view;
  const declared = once(() => readDeclared(clone, remote));
  const isOfHead = once(() => clone.workTree !== null && isInHead(clone, revision));
  return onDemand<Claims>({
    usual: () => view.usual,
    line: () => declared().line !== null && isOfHead() ? declared().line : null,
    tracked: () => declared().tracked,
    isDefaultNamed: () => lastNamedBranch(clone, redactUrl(remote)) !== null,
    originHead: () => lastSeenHead(clone, remote),
    rivalOfLine: () => rivalOfLine(view),
    served: () =>
      view.tasks.filter((task) => isOwn(view, task)).flatMap(({ branch }) =>
        branch ?? view.usual ?? []
      ),
    held() {
      const held = heldTasks(view, declared().line ?? view.usual);
      return held.length > 0 && isOfHead() ? held : [];
    },
    continued: () => continuedTask(view, revision, names),
    upstream() {
      const { line, tracked } = declared();
      if (line !== null || tracked === null || !view.isUsualDefault) return null;
      const isOrdinary = [view.usual, lastSeenHead(clone, remote)].includes(tracked);
      return isOrdinary ? null : readUpstream(view, tracked);
    },
  });
}

/** The default branch may have had another name when the task was submitted, or an unknown one. */
export function isTaskFor(view: View, task: Task, branch: string | null): boolean {
  if (task.branch === branch) return true;
  return branch === view.usual && (task.branch === null || view.isUsualDefault && task.isDefault);
}

const isOwn = (view: View, task: Task): boolean =>
  task.worktree === view.worktree && view.isOfOrigin(task);

function isInHead(clone: Repository, revision: string): boolean {
  const head = clone.head().oid;
  const isBelow = (): boolean => isAncestor(clone.objects, resolveCommit(clone, revision), head!);
  return head !== null && orElse(false, isBelow, "revision-unknown", "object-missing");
}

/**
 * The branch that some of HEAD's unlanded commits were submitted to or made on, unless they were submitted to the line's
 * branch too. A detached HEAD has no name, so it seems to be on the line after a checkout of such work.
 */
function rivalOfLine({ clone, remote, tasks }: View): string | null {
  const line = currentLine(clone, remote);
  if (line === null) return null;
  const { branch, usual, fork } = line;
  if (hasLeftLine(clone, line)) return usual;
  const { objects, refs } = clone;
  const head = clone.head().oid!;
  const unclaimed = new Set(
    commitsBetween(objects, lastSeenTip(clone, remote, branch) ?? fork, head),
  );
  for (const task of tasks.filter((one) => one.branch === branch)) {
    for (const oid of task.commits) unclaimed.delete(oid);
  }
  const isUnclaimed = (oid: Oid): boolean => unclaimed.has(oid);
  const task = tasks.findLast(({ commits }) => commits.some(isUnclaimed));
  if (task) return task.branch ?? usual;
  const local = refs.get(`refs/heads/${usual}`);
  return local && mergeBases(objects, local, head).some(isUnclaimed) ? usual : null;
}

function heldTasks(view: View, home: string | null): HeldTask[] {
  const { clone, remote, tasks } = view;
  const head = clone.head().oid;
  if (head === null) return [];
  const tip = once(() => home === null ? null : lastSeenTip(clone, remote, home));
  function hasHome(task: Task): boolean {
    const onOther = [lastSeenTip(clone, remote, task.branch!), lastTicket(task).landed];
    return tip() !== null &&
      orElse([], () => mergeBases(clone.objects, tip()!, head!)).some((fork) =>
        fork === tip() || !onOther.some((oid) => oid && holds(clone, oid, fork))
      );
  }
  const covers = (other: Task, task: Task): boolean =>
    isOwn(view, other) && isTaskFor(view, other, home) && hasTask(clone, head, other) &&
    hasTask(clone, other.head, task);
  return tasks.filter((task) =>
    task.branch !== null && !isTaskFor(view, task, home) &&
    hasTask(clone, head, task) && !hasTask(clone, tip(), task)
  ).map((task) =>
    onDemand<HeldTask>({
      name: () => task.name,
      label: () => labelOf(task),
      branch: () => task.branch!,
      head: () => task.head,
      isOwn: () => isOwn(view, task),
      hasHome: () => hasHome(task),
      arrival: () => arrivalOfTask(clone, currentVersions(task), task.branch!, tip()),
      isCovered: () => tasks.some((other) => covers(other, task)),
    })
  );
}

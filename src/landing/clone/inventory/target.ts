/** Decides, without I/O, which branch HEAD is for. Every command asks here. */
import type { Claims, Declared, HeldTask } from "./inventory.ts";

export interface Given {
  /** The branch that the call has, from a flag, the environment or git's configuration. */
  readonly branch: string | null;
  /** The caller has named it for this call. */
  readonly isNamed: boolean;
  /**
   * - `commit`: work that may land.
   * - `rest`: the commits that `sync --set-aside` keeps. They no longer continue the task that it drops.
   * - `worktree`: whatever its commits are, as for a job's key, or for work that is rewritten or dropped.
   * - `number`: a task that is not this clone's.
   */
  readonly about: "commit" | "rest" | "worktree" | "number";
}

export interface Doubt {
  readonly question: string;
  readonly branches: readonly string[];
  /** For each branch, a sentence that says when it is the answer. */
  readonly conditions?: readonly string[];
  /** There is no doubt if the usual branch has this task after all. Only the origin knows. */
  readonly unlessLanded?: HeldTask;
}

/** Null is the default branch. `reason` is a line of progress. */
export type Target = { readonly branch: string | null; readonly reason?: string } | Doubt;

/** The branch that a call goes to. */
export function targetOf(claims: Claims, { branch: given, isNamed, about }: Given): Target {
  if (isNamed || about === "number" && given !== null) return { branch: given };
  const { line } = claims;
  if (line !== null && line !== given) {
    const rival = about === "number" ? null : claims.rivalOfLine;
    if (rival === null) return { branch: line, reason: `this work is for the branch ${line}` };
    return {
      question: `this work began on ${line}, but HEAD now has commits that belong to ${rival}`,
      branches: [rival, line],
    };
  }
  if (line !== null || about === "worktree" || about === "number") return { branch: given };

  const task = about === "commit" && given === null ? claims.continued : null;
  if (task === null) return doubtAboutHeld(claims, given) ?? { branch: given };
  if (task.rival === null) {
    return { branch: task.branch, reason: `${task.label} is for the branch ${task.branch}` };
  }
  return {
    question: `HEAD has ${task.label}, which has not landed, but new work is for ${task.rival}`,
    branches: [task.rival, task.branch],
  };
}

/**
 * A submit binds no worktree, so more work on top of a task of another branch may be meant for either. A release is no such
 * task, because the usual branch has its commits. Nor is one that was merged into work on the usual branch.
 */
function doubtAboutHeld(claims: Claims, given: string | null): Doubt | null {
  const { usual, tracked } = claims;
  // Without the usual branch's name, the admission looks for another branch's work once the origin is back.
  if (usual === null || tracked === usual) return null;
  const task = claims.held.findLast((one) =>
    one.isOwn && !(one.hasHome && one.arrival === "merge") && !one.isCovered
  );
  if (task === undefined) return null;
  const { label, branch, hasHome } = task;
  // `doubtAboutUpstream` asks about a tracked branch, and knows whether it still exists.
  const isAskedLater = given === null && tracked === branch && tracked !== claims.originHead &&
    !claims.isDefaultNamed;
  if (isAskedLater) return null;
  const branches = hasHome ? [usual, branch] : [branch, usual];
  const ofUsual = hasHome ? `, and the commits of ${usual} in HEAD belong there too` : "";
  return {
    question: `HEAD has ${label}, which is for ${branch}, but new work is for ${usual}`,
    branches,
    conditions: branches.map((one) =>
      `Choose ${one} only if this work is for ${one}${
        one === usual ? `, and ${label} belongs there too` : ofUsual
      }.`
    ),
    unlessLanded: task,
  };
}

/** The branch that the user has said HEAD is for, if any. */
export const declaredBranch = ({ line, tracked }: Declared): string | null => line ?? tracked;

export const homeBranch = ({ line, usual }: Claims): string => line ?? usual!;

/** The branch that the worktree last worked for. */
export const latestBranch = (claims: Claims): string =>
  claims.line ?? claims.served.at(-1) ?? claims.usual!;

/** Whether the agent has brought the task into work for the home branch, where it has yet to land. */
function isMergedIn(claims: Claims, task: HeldTask): boolean {
  const declared = declaredBranch(claims);
  if (declared === task.branch) return false;
  if (declared === homeBranch(claims)) return task.arrival !== "other";
  return task.hasHome && task.arrival === "merge";
}

export const mergedTasks = (claims: Claims): HeldTask[] =>
  claims.held.filter((task) => isMergedIn(claims, task));

/** The tasks for other branches that HEAD stands on. Their commits have gone where they should. */
export const carriedTasks = (claims: Claims): HeldTask[] =>
  claims.held.filter((task) => !isMergedIn(claims, task));

/** The branches on which HEAD's commits may count as delivered: the home branch, and those of the worktree's tasks. */
export function possibleBranches(claims: Claims): string[] {
  function isMerged(branch: string): boolean {
    const newest = claims.held.findLast((task) => task.branch === branch);
    return newest !== undefined && isMergedIn(claims, newest);
  }
  return [...new Set([homeBranch(claims), ...claims.served])].filter((one) => !isMerged(one));
}

/**
 * The branch that HEAD's commits are built on, to which a draft of them returns.
 * @param top the branch of the topmost task in HEAD, if there is one
 * @param isFetched whether the clone has a copy of a branch
 */
export function baseBranch(
  { line, tracked, usual }: Claims,
  top: { readonly branch: string | null } | undefined,
  isFetched: (branch: string) => boolean,
): string {
  if (line !== null) return line;
  if (top) return top.branch ?? usual!;
  return tracked !== null && isFetched(tracked) ? tracked : usual!;
}

/** Finds out where a worktree is among its tasks, and takes it somewhere else without losing unfinished work. */
import { spell } from "../../../../../advice/spell.ts";
import { AgentqError, isAgentqError } from "../../../../../errors.ts";
import { mergeBases } from "../../../../../git/history/history.ts";
import { storeTree } from "../../../../../git/objects/tree-store.ts";
import type { Repository } from "../../../../../git/repository/repository.ts";
import type { Oid } from "../../../../../git/types.ts";
import { headTree } from "../../../../../git/worktree/status.ts";
import { mergeTrees } from "../../../../../merge/merge-trees.ts";
import { overlay } from "../../../../../merge/overlay.ts";
import type { Context } from "../../../call/context.ts";
import { usualBranch, viewOf } from "../../../call/inventory.ts";
import { tasksOf } from "../../../call/tasks.ts";
import { withStage } from "../../../../integrate/provenance/tree-edit.ts";
import { ownChange, taskHistory } from "../../../../clone/tasks/change.ts";
import { readClaims } from "../../../../clone/inventory/claims.ts";
import { readWork } from "../../../../clone/inventory/read.ts";
import { baseBranch, mergedTasks } from "../../../../clone/inventory/target.ts";
import { isOnlyRead } from "../../../../clone/inventory/unsubmitted.ts";
import { holdsTask, topTask } from "../../../../clone/tasks/holdings.ts";
import type { Position } from "../../../../clone/tasks/position.ts";
import type { Task } from "../../../../clone/tasks/task.ts";
import { finishRebuild } from "../../../../clone/working-copy/rebuild/conflict.ts";
import {
  isManagedByJj,
  openWorkingCopy,
  refuseGitOperation,
  refuseReadOnly,
  type WorkingCopy,
} from "../../../../clone/working-copy/state.ts";
import { type Draft, newDraft } from "../../../../clone/working-copy/switch/drafts.ts";
import {
  isAsLeft,
  lastSeenTip,
  trackedBy,
  withLine,
} from "../../../../clone/working-copy/switch/lines.ts";
import { readNotes, type WorktreeNotes } from "../../../../clone/working-copy/switch/notes.ts";
import {
  type StoredFiles,
  storeFiles,
  type Switch,
  switchWorktree,
} from "../../../../clone/working-copy/switch/switch.ts";
import {
  fetchUpstream,
  type Upstream,
  type UpstreamOptions,
} from "../../../../clone/working-copy/upstream.ts";
import { aboveCopies, type Copy, countedIn, findCopies } from "../../../../clone/tasks/copies.ts";
import { lazily } from "../../../call/lazily.ts";
import { guessedBranch, worktreeName } from "../../../call/session.ts";

export interface Worktree {
  readonly context: Context;
  readonly repository: Repository;
  readonly copy: WorkingCopy;
  readonly stored: StoredFiles;
  readonly notes: WorktreeNotes;
  readonly position: Position;
  readonly copies: readonly Copy[];
  /** The newest commit of the position's branch that the clone has. */
  readonly tip: Oid;
  /** See {@link usualBranch}. */
  readonly usual: string;
}

/** @throws `branch-unknown`, and the errors of a fetch */
export async function fetchTip(
  context: Context,
  named: string | null,
  view?: UpstreamOptions["view"],
): Promise<Pick<Upstream, "branch" | "usual"> & { tip: Oid }> {
  const { remote, signal, progress } = context;
  const options = {
    remote,
    branch: named,
    guess: guessedBranch(context),
    view,
    signal,
    onProgress: progress.update,
  };
  const { branch, usual, upstream, tip } = await fetchUpstream(
    context.repository(),
    await context.origin(),
    options,
  );
  if (tip !== null) return { branch, usual, tip };
  throw new AgentqError("branch-unknown", `${upstream} has no commits yet.`, {
    hint: `Submit the first one with ${spell("submit", { message: "MSG" })}`,
  });
}

/** @throws `operation-in-progress`, `not-a-repository`, `usage`, `io-error` */
export async function openWorktree(context: Context): Promise<Worktree> {
  const { remote, signal, progress } = context;
  const repository = context.repository();
  const copy = openWorkingCopy(repository);
  for (const warning of copy.warnings) progress.warn(warning);
  refuseGitOperation(repository);
  refuseReadOnly(repository);
  if (isManagedByJj(repository)) {
    throw new AgentqError("usage", "jj manages this clone, so agentq does not move it.", {
      hint: "Use jj new, jj edit or jj abandon.",
    });
  }
  await finishRebuild(repository, signal);
  const { oid: head, branch: local } = repository.head();
  if (head === null) {
    throw new AgentqError("usage", "This worktree has no commit yet.", {
      hint: `Run ${spell("sync")} first.`,
    });
  }
  const usual = await usualBranch(context);
  const tipOf = async (branch: string): Promise<Oid> =>
    lastSeenTip(repository, remote, branch) ?? (await fetchTip(context, branch)).tip;
  // The settings may name a branch that is gone, and are corrected on another.
  const usualTip = await tipOf(usual).catch((error) =>
    isAgentqError(error, "branch-unknown") && context.branch !== null
      ? tipOf(context.branch)
      : Promise.reject(error)
  );
  const view = viewOf(context, usual);
  const { tasks } = view;
  const claims = readClaims(view);
  const merged = mergedTasks(claims).map(({ name }) => name);
  const top = topTask(
    repository,
    tasks.filter(({ name }) => !merged.includes(name)),
    usualTip,
    head,
  );
  const isFetched = (name: string): boolean => lastSeenTip(repository, remote, name) !== null;
  const branch = baseBranch(claims, top?.task, isFetched);
  // A line may have the tasks of another branch.
  const isOwn = top !== null && (claims.line === null || top.task.branch === claims.line);
  const submitted = {
    head,
    local,
    branch,
    task: isOwn ? top.task.name : null,
    base: isOwn ? top.base : null,
  };
  const tip = await tipOf(branch).catch((error) =>
    isAgentqError(error, "branch-unknown") ? usualTip : Promise.reject(error)
  );
  const stored = await lazily(context, () => storeFiles(repository, copy));
  const copies = await lazily(context, () => findCopies(repository, tasks, submitted, tip));
  const position = aboveCopies(submitted, copies);
  const notes = readNotes(repository);
  return { context, repository, copy, stored, notes, position, copies, tip, usual };
}

/** Whether HEAD contains a version of the task, or a copy that the position counts as the task. */
export function isAtOrAbove({ repository, position, copies }: Worktree, task: Task): boolean {
  return holdsTask(repository, position.head, task) ||
    countedIn(position, copies).some((one) => one.task.name === task.name);
}

/**
 * The tree of HEAD with the agent's edits. A merge in progress is no part of it, because it can be started again.
 * Null if the agent has begun to resolve that merge.
 */
export function editsOutsideMerge(
  { repository, copy, stored }: Worktree,
  { dropsResolutions = false } = {},
): Oid | null {
  if (copy.merging.length === 0) return stored.files;
  const { objects, refs } = repository;
  const merged = refs.get("AUTO_MERGE");
  const scratch = overlay(objects);
  const edits = merged && objects.has(merged) &&
    mergeTrees(scratch, merged, stored.files, headTree(repository), {});
  if (!edits || !edits.clean && !dropsResolutions) return null;
  const tree = withStage(scratch, edits.tree, edits.stages, 3);
  objects.batch(() => storeTree(objects, scratch, tree));
  return tree;
}

/** Like {@link editsOutsideMerge}. @throws `operation-in-progress` */
export function editedFiles(worktree: Worktree): Oid {
  const files = editsOutsideMerge(worktree);
  if (files !== null) return files;
  throw new AgentqError(
    "operation-in-progress",
    "A merge is in progress, and you have edited it.",
    {
      hint: `Conclude it with ${spell("commit")}, or abandon it with ${
        spell("sync", { abort: true })
      }. Then repeat this command.`,
    },
  );
}

/** Whether HEAD has changes that belong to no task. */
function hasOwnCommits({ context, repository: { objects }, position, tip }: Worktree): boolean {
  if (position.head === position.base) return false;
  if (mergeBases(objects, tip, position.head).length === 0) return true;
  const { from, to } = ownChange(taskHistory(objects, tasksOf(context).list()), position, tip);
  return from !== to;
}

/** Whether HEAD is on somebody else's commits, which it has not changed. */
function isReading({ context, position, tip, usual }: Worktree): boolean {
  return position.base === null && isOnlyRead(readWork(viewOf(context, usual), position, tip));
}

/** The edits and commits that belong to no task, as a draft that has no ref yet. @throws `operation-in-progress` */
export function unfinishedWork(worktree: Worktree): Promise<Draft | undefined> {
  const { context, repository, position } = worktree;
  return lazily(context, () => {
    const files = editedFiles(worktree);
    const isEdited = files !== headTree(repository);
    if (!isEdited && (!hasOwnCommits(worktree) || isReading(worktree))) return undefined;
    return newDraft(repository, files, { worktree: worktreeName(context), position });
  });
}

export interface Move
  extends Omit<Switch, "notes" | "local">, Pick<WorktreeNotes, "detour" | "restored"> {
  /** The branch that the work at `head` is for, and its tip. */
  readonly branch: string;
  readonly tip: Oid;
  /** The earlier position whose work this continues. Its local branch is used if it is free. */
  readonly continues?: Position | undefined;
}

/** Switches the worktree, and records the branch of its new line. */
export async function moveTo(worktree: Worktree, move: Move): Promise<void> {
  const { context, repository, stored, position, usual } = worktree;
  const { branch, tip, head, detour, restored } = move;
  const { remote } = context;
  const stays = await lazily(context, () => mustKeepBranch(worktree, move));
  const chosen = localBranchFor(worktree, move);
  const local = stays && chosen === position.local ? null : chosen;
  const left = position.local === null
    ? worktree.notes.home
    : { local: position.local, head: position.head };
  let notes: WorktreeNotes = {
    ...worktree.notes,
    home: local === null && !stays ? left : undefined,
    detour,
    restored,
  };
  const isAsBefore = local === move.continues?.local && ownBranchOf(worktree, local) !== null;
  if (!isAsBefore) {
    const [fork = head] = mergeBases(repository.objects, tip, head);
    notes = withLine(notes, { local, remote, branch, usual, fork });
  }
  await lazily(context, () => switchWorktree(repository, stored, { ...move, local, notes }));
}

/** Whether the local branch has commits that the move sets aside as a draft, or that were only read. */
function mustKeepBranch(worktree: Worktree, { keep }: Move): boolean {
  const { position } = worktree;
  if (position.local === null) return false;
  const isLeft = keep ? "position" in keep : isReading(worktree);
  return isLeft && hasOwnCommits(worktree);
}

/** The branch of the remote that a local branch stands for, if any. */
const ownBranchOf = (
  { context, repository, usual }: Worktree,
  local: string | null,
): string | null =>
  trackedBy(repository, context.remote, local) ?? (local === `refs/heads/${usual}` ? usual : null);

/** A local branch is reset only to work for the branch that it served. Otherwise HEAD is detached. */
function localBranchFor(worktree: Worktree, { branch, continues }: Move): string | null {
  const { repository, position, usual, notes: { home } } = worktree;
  if (continues?.local) {
    const { local, head } = continues;
    if (local === position.local || isAsLeft(repository, local, head)) return local;
  }
  if (position.local !== null) {
    const own = ownBranchOf(worktree, position.local);
    return (own === null ? [usual, position.branch] : [own]).includes(branch)
      ? position.local
      : null;
  }
  if (home === undefined || (ownBranchOf(worktree, home.local) ?? usual) !== branch) return null;
  return isAsLeft(repository, home.local, home.head) ? home.local : null;
}

/** Makes the commits that move a task, or its repair, to another place in a stack. No ref or file changes. */
import { isAncestor, mergeBases } from "../../../../git/history/history.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import type { Oid } from "../../../../git/types.ts";
import { mergeCommits } from "../../../../merge/merge-commits.ts";
import { mergeTrees } from "../../../../merge/merge-trees.ts";
import { type Overlay, overlay } from "../../../../merge/overlay.ts";
import { mergeOptionsAt, parentsOf, summaryOf } from "../../../integrate/provenance/commits.ts";
import { newCommits } from "../../../integrate/provenance/landed.ts";
import { splitParts } from "../../../integrate/provenance/parts.ts";
import { type Replay, replay, type ReplayOptions } from "../../../integrate/provenance/replay.ts";
import type { Classified } from "../../../integrate/provenance/survey.ts";
import { rewritesOf, taskHistory } from "../../tasks/change.ts";
import { holds } from "../../tasks/holdings.ts";
import type { Task } from "../../tasks/task.ts";
import { storeCommit } from "../identity.ts";
import { commitSteps } from "./rebuild.ts";

export interface Restacking {
  readonly clone: Repository;
  readonly tasks: readonly Task[];
  /** The tip of the branch, which the clone must have. */
  readonly tip: Oid;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Replays a task's own commits on `onto`, and returns the last. Null if they have a conflict there.
 * If `onto` has all of their change, the result is an empty commit, whose ticket closes the task.
 * @throws `object-missing`
 */
export async function replayTask(
  restacking: Restacking,
  { base, head }: Pick<Task, "base" | "head">,
  onto: Oid,
): Promise<Oid | null> {
  if (base === onto) return head;
  const parent = await withMergedBranch(restacking, head, onto);
  if (parent === null) return null;
  const replayed = replayOwnCommits(restacking, { base, head }, { onto: parent });
  if (!replayed.clean) return null;
  if (replayed.steps.length === 0) return await emptyCommit(restacking, head, parent);
  return await commitSteps(restacking.clone, replayed, parent, restacking.signal);
}

/** A commit on `parent` that has the message of `model`, and no change. */
export function emptyCommit(
  restacking: Pick<Restacking, "clone" | "signal">,
  model: Oid,
  parent: Oid,
): Promise<Oid> {
  const { objects } = restacking.clone;
  const [{ message }, { tree }] = [summaryOf(objects, model), summaryOf(objects, parent)];
  return commitLike(restacking, overlay(objects), model, { tree, parents: [parent], message });
}

/**
 * Whether the branch has all that the task is built on, so that it can be queued without a replay.
 * @throws `object-missing`
 */
export function standsOnBranch(
  { clone, tasks, tip }: Restacking,
  { base, head }: Pick<Task, "base" | "head">,
): boolean {
  const history = taskHistory(clone.objects, tasks);
  return base !== null && isAncestor(history, base, head) && isAncestor(history, base, tip);
}

/** `onto`, with the commits of the branch that `head` has merged and may depend on. Null if they conflict. */
export async function withMergedBranch(
  restacking: Restacking,
  head: Oid,
  onto: Oid,
): Promise<Oid | null> {
  const { clone, tasks, tip } = restacking;
  const history = taskHistory(clone.objects, tasks);
  // A resolution holds the other ticket's own commit, which stands for its landing.
  const landings = tasks.flatMap(({ tickets }) => tickets).flatMap(({ merged = [] }) => merged)
    .filter(({ candidate, landed }) => holds(clone, head, candidate) && holds(clone, tip, landed));
  let [fork] = mergeBases(clone.objects, tip, head);
  for (const { landed } of landings) if (!fork || holds(clone, landed, fork)) fork = landed;
  if (fork === undefined || isAncestor(history, fork, onto)) return onto;
  const { clean, tree } = mergeCommits(history, onto, fork, mergeOptionsAt(history, tip));
  if (!clean) return null;
  const message = `Merge commit '${fork}'\n`;
  return await commitLike(restacking, history, head, { tree, parents: [onto, fork], message });
}

/** Applies the commits after `base`, and stores nothing. */
export function replayOwnCommits(
  { clone, tasks, tip }: Restacking,
  { base, head }: Pick<Task, "base" | "head">,
  options: ReplayOptions,
): Replay {
  const history = taskHistory(clone.objects, tasks);
  const isBelow = (oid: Oid): boolean => base !== null && isAncestor(history, oid, base);
  // A rebuild with a conflict may have made one commit of this task and those below it.
  const isCombined = base !== null && !isAncestor(history, base, head);
  const commits = newCommits(history, tip, head).map((oid): Classified => {
    const { subject } = summaryOf(history, oid);
    if (isBelow(oid)) return { oid, subject, kind: "set-aside" };
    const parts = isCombined && splitParts(history, [oid], isBelow);
    return parts ? { oid, subject, kind: "set-aside", parts } : { oid, subject, kind: "new" };
  });
  const rewrites = rewritesOf(clone.objects, tasks);
  return replay(clone.objects, { tip, head, rewrites, commits, landed: [] }, options);
}

/**
 * Makes one commit on `onto` of the commits `repair`, which follow `top`. Null unless it applies cleanly, and the
 * tasks in between then give the same files again.
 * @throws `object-missing`
 */
export async function moveRepair(
  restacking: Restacking,
  repair: readonly Oid[],
  { top, onto }: { readonly top: Oid; readonly onto: Oid },
): Promise<Oid | null> {
  const { clone: { objects }, tasks, tip } = restacking;
  const history = taskHistory(objects, tasks);
  const options = mergeOptionsAt(history, tip);
  const head = repair.at(-1)!;
  const [before, after] = [summaryOf(history, top).tree, summaryOf(history, head).tree];
  const forkOf = (commit: Oid): Oid => mergeBases(objects, tip, commit)[0] ?? onto;
  const lower = mergeCommits(history, onto, forkOf(top), options);
  const moved = mergeTrees(history, before, lower.tree, after, options);
  const again = mergeTrees(history, lower.tree, moved.tree, before, options);
  if (!lower.clean || !moved.clean || !again.clean || again.tree !== after) return null;
  const parents = isAncestor(objects, forkOf(head), onto) ? [onto] : [onto, forkOf(head)];
  const changes = repair.filter((oid) => parentsOf(objects, oid).length === 1);
  const message = (changes.length > 0 ? changes : [head])
    .map((oid) => `${summaryOf(objects, oid).message.trimEnd()}\n`).join("\n");
  return await commitLike(restacking, history, head, { tree: moved.tree, parents, message });
}

/** Stores a commit with the identities and dates of `model`, so that a repeated call makes the same one. */
export async function commitLike(
  { clone, signal }: Pick<Restacking, "clone" | "signal">,
  scratch: Overlay,
  model: Oid,
  fields: { readonly tree: Oid; readonly parents: Oid[]; readonly message: string },
): Promise<Oid> {
  const { author, committer } = summaryOf(clone.objects, model);
  return await storeCommit(clone, scratch, { ...fields, author, committer }, signal);
}

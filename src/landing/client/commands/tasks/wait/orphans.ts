/** Finds the work that a checkout has left behind on a detached HEAD, which only the reflog still names. */
import { orElse } from "../../../../../errors.ts";
import { updateRef } from "../../../../../git/refs/ref-update.ts";
import type { Repository } from "../../../../../git/repository/repository.ts";
import type { Oid } from "../../../../../git/types.ts";
import { mergeTrees } from "../../../../../merge/merge-trees.ts";
import { isReadOnly } from "../../../../../platform/fs/read-only.ts";
import { readMoves } from "../../../../integrate/provenance/moves.ts";
import { ownChange, taskHistory } from "../../../../clone/tasks/change.ts";
import { holds, unlandedCommits } from "../../../../clone/tasks/holdings.ts";
import { outsideTasks } from "../../../../clone/tasks/submitted.ts";
import type { Task } from "../../../../clone/tasks/task.ts";
import { newDraft } from "../../../../clone/working-copy/switch/drafts.ts";
import { changedPaths, summaryOf } from "../../../../integrate/provenance/commits.ts";
import { sortByOrigin } from "../../../../integrate/provenance/fetched.ts";
import { newCommits } from "../../../../integrate/provenance/landed.ts";
import { lineagesOf, sourceOf } from "../../../../integrate/provenance/originals.ts";
import { cloneHistory, MAX_ENTRIES } from "../../../../integrate/provenance/reflog.ts";
import type { Context } from "../../../call/context.ts";
import { usualBranch } from "../../../call/inventory.ts";
import { worktreeName } from "../../../call/session.ts";
import { tasksOf } from "../../../call/tasks.ts";

/** The search for a copy reads this many of the commits that the branch or HEAD has gained, oldest first. */
const MAX_SEARCHED = 500;

/**
 * Makes a draft of each such commit that was made in this clone, unless a ref, a task or the branch has its work.
 * @returns every commit that a checkout has left
 */
export async function saveOrphans(
  context: Context,
  named: string,
  tip: Oid | null,
): Promise<Oid[]> {
  const clone = context.repository();
  const current = clone.head().oid;
  if (current === null || isReadOnly(clone.gitDir)) return [];
  const left = leftByCheckout(clone);
  for (const head of left) {
    const tasks = tasksOf(context).list();
    const commits = outsideTasks(clone, unlandedCommits(clone, tasks, head, tip), tasks);
    if (commits.length === 0) continue;
    const kept = [current, ...clone.refs.list("refs/").map(({ oid }) => oid)];
    if (kept.some((oid) => holds(clone, oid, head))) continue;
    if (sortByOrigin(clone, commits).made.length === 0) continue;
    const later = laterCommits(clone, tasks, head, [current, tip ?? current]);
    if (orElse(false, () => wereTaken(clone, commits, { later, left }))) continue;
    if (tip !== null && isCopied(clone, tasks, head, { tip, current, later })) continue;
    const branch = named === "HEAD" ? await usualBranch(context) : named;
    const position = { head, local: null, branch, task: null, base: null };
    const record = { worktree: worktreeName(context), position };
    const { ref, commit } = newDraft(clone, summaryOf(clone.objects, head).tree, record);
    updateRef(clone, { ref, old: null, new: commit });
  }
  return left;
}

/** The detached commits that HEAD has last left by a checkout, newest first. An amend or a reset drops one on purpose. */
function leftByCheckout(clone: Repository): Oid[] {
  const log = readMoves(clone).slice(0, MAX_ENTRIES);
  const lastMoves = new Map(log.toReversed().map((entry) => [entry.old, entry]));
  return log.flatMap((entry) => {
    const { old } = entry;
    const isLeft = lastMoves.get(old) === entry && entry.is === "checkout" && entry.from === old;
    return old && isLeft && clone.objects.has(old) ? old : [];
  });
}

/** The commits that `head` lacks, and that a task or one of `tips` has. */
function laterCommits(
  { objects }: Repository,
  tasks: readonly Task[],
  head: Oid,
  tips: readonly Oid[],
): Oid[] {
  const gained = tips.flatMap((tip) =>
    orElse([], () => newCommits(objects, head, tip)).slice(0, MAX_SEARCHED)
  );
  return [...new Set([...gained, ...tasks.flatMap((task) => task.commits)])]
    .filter((oid) => objects.has(oid));
}

/**
 * Whether git has recorded that each commit went into one of `later`, whatever the agent has changed in that. The reflog
 * records a cherry-pick, and the message that git proposes for a squash lists its commits.
 */
function wereTaken(
  clone: Repository,
  commits: readonly Oid[],
  { later, left }: { later: readonly Oid[]; left: readonly Oid[] },
): boolean {
  const { objects } = clone;
  const history = cloneHistory(clone, null);
  const lineages = [...lineagesOf(objects, later, history).values()];
  const kept = new Set([...later, ...lineages.flatMap(({ versions }) => versions)]);
  const picks = [...history.picked].filter((oid) => kept.has(oid) && objects.has(oid));
  const moves = readMoves(clone).map((entry) => entry.new);
  // Another attempt may have been made in the same second.
  const sources = [...commits, ...left.filter((oid) => !history.picked.has(oid))];
  // An amend keeps the author line, so an earlier pick is that of an earlier version.
  const isPicked = (oid: Oid): boolean =>
    picks.some((pick) =>
      moves.lastIndexOf(pick) < moves.lastIndexOf(oid) && sourceOf(objects, pick, sources) === oid
    );
  const squashes = later.map((oid) => summaryOf(objects, oid).message)
    .filter((message) => message.includes("Squashed commit of the following:"));
  return commits.every((oid) =>
    isPicked(oid) || squashes.some((message) => message.includes(`\ncommit ${oid}\n`))
  );
}

/** Whether the branch, HEAD or a task has the whole change, or had it before other commits changed it again. */
function isCopied(
  { objects }: Repository,
  tasks: readonly Task[],
  head: Oid,
  { tip, current, later }: { tip: Oid; current: Oid; later: readonly Oid[] },
): boolean {
  const history = taskHistory(objects, tasks);
  const change = orElse(null, () => ownChange(history, { base: null, head }, tip));
  if (change === null) return false;
  const hasChange = (oid: Oid): boolean =>
    orElse(false, () => {
      const { tree } = summaryOf(history, oid);
      const merged = mergeTrees(history, change.from, tree, change.to);
      return merged.clean && merged.tree === tree;
    });
  const pathsOf = (oid: Oid): string[] => orElse([], () => changedPaths(objects, oid));
  const paths = new Set(change.commits.flatMap(pathsOf));
  return [tip, current, ...tasks.map((task) => task.head)].some(hasChange) ||
    later.some((oid) => pathsOf(oid).some((path) => paths.has(path)) && hasChange(oid));
}

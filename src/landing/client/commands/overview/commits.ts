/** Compares a worktree's commits with the branch that they are for. */
import type { Oid } from "../../../../git/types.ts";
import { mergeCommits } from "../../../../merge/merge-commits.ts";
import { treePaths } from "../../../../merge/tree-paths.ts";
import { commitInfo } from "../../../../git/history/history.ts";
import type { QueueView } from "../../../clone/tasks/ledger/read.ts";
import { mergeOptionsAt, parentsOf, summaryOf } from "../../../integrate/provenance/commits.ts";
import { newCommits } from "../../../integrate/provenance/landed.ts";
import type { WorkingObjects } from "../../../queue/objects/working-objects.ts";
import { forkOf } from "../commits/unlanded.ts";

export interface Unlanded {
  readonly branch: string;
  /** Newest first. A merge that only caught up with the branch is not among them. */
  readonly commits: readonly Oid[];
  /** The files that they change, as byte strings. */
  readonly paths: readonly string[];
}

/** What `head` has that the queue's branch lacks. */
export async function findUnlanded(
  objects: WorkingObjects,
  opened: QueueView,
  head: Oid,
  signal: AbortSignal,
): Promise<Unlanded> {
  const { queue: { names: { branchName: branch } }, snapshot: { tip } } = opened;
  if (tip === null) return { branch, commits: allCommits(objects, head), paths: [] };
  await objects.ensure([tip], signal);
  const { history, tree } = await forkOf(objects, opened, { tip, head }, signal);

  function isAutomaticMerge(commit: Oid): boolean {
    const [ours, theirs, third] = parentsOf(objects, commit);
    if (theirs === undefined || third !== undefined) return false;
    const options = { ...mergeOptionsAt(history, tip!), allowUnrelated: true };
    return mergeCommits(history, ours!, theirs, options).tree === summaryOf(objects, commit).tree;
  }

  return await objects.withLazyFetch(() => ({
    branch,
    commits: newCommits(history, tip, head).filter((commit) => !isAutomaticMerge(commit)).reverse(),
    paths: treePaths(history).differences(tree, summaryOf(objects, head).tree).map(({ path }) =>
      path
    ),
  }), signal);
}

function allCommits(objects: WorkingObjects, head: Oid): Oid[] {
  const all = new Set([head]);
  for (const commit of all) {
    commitInfo(objects, commit).parents.forEach((parent) => all.add(parent));
  }
  return [...all];
}

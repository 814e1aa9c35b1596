/** Asks the origin what its branches lack. The clone may not know of a landing, as through a pull request. */
import type { Oid } from "../../../git/types.ts";
import { mergeCommits } from "../../../merge/merge-commits.ts";
import { treePaths } from "../../../merge/tree-paths.ts";
import { commitInfo } from "../../../git/history/history.ts";
import { mergeOptionsAt, parentsOf, summaryOf } from "../../integrate/provenance/commits.ts";
import { newCommits } from "../../integrate/provenance/landed.ts";
import type { WorkingObjects } from "../../queue/objects/working-objects.ts";
import type { QueueView } from "../tasks/ledger/read.ts";
import type { Task } from "../tasks/task.ts";
import { readClaims } from "./claims.ts";
import { readCommits } from "./commits.ts";
import { forkOf } from "./fork.ts";
import type { Gap, View } from "./inventory.ts";
import { tasksFor } from "./read.ts";
import { homeBranch, possibleBranches, trackedRelease } from "./target.ts";
import { decidingGap } from "./unsubmitted.ts";

export interface Unlanded {
  readonly branch: string;
  /** Parents first. A merge that only caught up with the branch is not among them. */
  readonly commits: readonly Oid[];
  /** The files that they change, as byte strings. */
  readonly paths: readonly string[];
}

export type ExaminedGap = Gap & Pick<Unlanded, "paths">;

export interface OriginAccess {
  readonly objects: WorkingObjects;
  queueOf(branch: string): Promise<QueueView>;
  readonly signal: AbortSignal;
}

/**
 * What HEAD has beyond the branch that it is closest to.
 * @param counts limits the tasks whose commits count as submitted
 */
export async function gapAtOrigin(
  view: View,
  { objects, queueOf, signal }: OriginAccess,
  counts: (task: Task) => boolean = () => true,
): Promise<ExaminedGap> {
  const [claims, head] = [readClaims(view), view.clone.head().oid];
  if (head === null) return { branch: homeBranch(claims), commits: [], paths: [] };
  async function gapTo(branch: string): Promise<ExaminedGap> {
    const { commits, paths } = await findUnlanded(objects, await queueOf(branch), head!, signal);
    const scope = { branch, tasks: tasksFor(view, claims, branch).filter(counts), isOfHead: true };
    return { branch, paths, commits: readCommits(view, scope, commits) };
  }
  const gaps: ExaminedGap[] = [];
  for (const branch of possibleBranches(claims)) gaps.push(await gapTo(branch));
  const release = trackedRelease(claims);
  const exists = release !== null && (await queueOf(release)).snapshot.tip !== null;
  return decidingGap(
    gaps,
    exists ? gaps.find((gap) => gap.branch === release) ?? await gapTo(release) : undefined,
  );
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
    commits: newCommits(history, tip, head).filter((commit) => !isAutomaticMerge(commit)),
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
  return [...all].reverse();
}

/** The merge commits that a candidate brings along: which of them lost work that is still missing, and what to do. */
import { type CommitReader, isAncestor } from "../../git/history.ts";
import type { Oid } from "../../git/types.ts";
import type { CommitGraph, GraphCommit } from "../graph.ts";
import { mergeSteps } from "../merge-commits.ts";
import { overlay } from "../overlay.ts";
import { pathText } from "../state.ts";
import type { Steps } from "../steps.ts";
import type { MergeOptions } from "../types.ts";
import { adviceOn, type StandingLoss } from "./advice.ts";
import { counts } from "./drops.ts";
import { forgiveness } from "./forgive.ts";
import type { Loss } from "./loss.ts";
import { commitTree, type LossyMerge } from "./merge.ts";
import { inspectMerge } from "./remerge.ts";
import type { LaterMerges, RefusedMerge } from "./report.ts";
import { isCaughtUp, isRepaired, isReverted, undoesLoss } from "./reverted.ts";

interface Request {
  readonly tip: Oid;
  readonly candidate: Oid;
  readonly brought: readonly Oid[];
  readonly declared: (path: string) => boolean;
  readonly options?: MergeOptions;
  readonly onSuperseded?: (merge: Oid, path: string) => void;
}

/** For so many merges there is advice: a result has no room for more. */
const ADVISED = 16;

/** Oldest first; none when nothing is wrong. */
export function* refusedMerges(
  db: CommitReader,
  graph: CommitGraph,
  request: Request,
): Steps<RefusedMerge[]> {
  const { tip, candidate, options } = request;
  const commits = request.brought.map((oid) => graph.get(oid));
  const lossy = yield* lossyMerges(db, graph, commits, request);
  const isPlain = new Map<Oid, boolean>();
  const bad = [];
  for (const merge of lossy) {
    const { oid, parentOids, leadsTo } = merge;
    const later = commits.filter((commit) => commit.oid !== oid && leadsTo(commit.oid));
    const losses = yield* standingLosses(db, merge, later, lossy, request);
    if (losses.length === 0) continue;
    let laterMerges: LaterMerges = "none";
    for (const commit of later) {
      if (commit.parentOids.length < 2 || laterMerges === "adapted") continue;
      if (!isPlain.has(commit.oid)) {
        isPlain.set(commit.oid, yield* isPlainMerge(db, graph, commit, options));
      }
      laterMerges = isPlain.get(commit.oid) ? "plain" : "adapted";
    }
    const sides = parentOids.map((parent) => ({
      oid: parent,
      onBranch: isAncestor(db, parent, tip),
    }));
    bad.push({ oid, candidate, laterMerges, sides, subtree: merge.losses[0]!.subtree, losses });
  }
  const advice = bad.length === 0
    ? []
    : yield* adviceOn(db, candidate, bad.slice(0, ADVISED), lossy);
  return bad.map(({ losses, ...merge }, i) => ({
    merge,
    losses: losses.map(({ loss, judged }) => ({ ...loss, isConflict: judged.scene.conflicted })),
    advice: advice[i] ?? [],
  }));
}

/** Each after those that it comes from. */
function* lossyMerges(
  db: CommitReader,
  graph: CommitGraph,
  commits: readonly GraphCommit[],
  { candidate, options, declared }: Request,
): Steps<LossyMerge[]> {
  const tipTree = commitTree(db, candidate);
  const children = Map.groupBy(
    commits.flatMap(({ oid, parentOids }) => parentOids.map((parent) => ({ parent, oid }))),
    ({ parent }) => parent,
  );
  const lossy: (LossyMerge & { later: number })[] = [];
  for (const { oid, parentOids } of commits) {
    if (parentOids.length < 2) continue;
    const found =
      (yield* inspectMerge(db, graph, parentOids, commitTree(db, oid), options, tipTree))
        .filter((loss) => counts(loss, declared));
    if (found.length === 0) continue;
    const after = new Set([oid]);
    for (const one of after) for (const child of children.get(one) ?? []) after.add(child.oid);
    lossy.push({
      oid,
      parentOids,
      losses: found,
      found: new Map(found.map((loss) => [loss.path, loss])),
      leadsTo: (commit) => after.has(commit),
      later: after.size,
    });
  }
  // A commit has more after it than any that comes from it.
  return lossy.reverse().sort((a, b) => b.later - a.later);
}

/** What of a merge's losses neither later commits nor the branch have made good. */
function* standingLosses(
  db: CommitReader,
  merge: LossyMerge,
  later: readonly GraphCommit[],
  lossy: readonly LossyMerge[],
  { tip, candidate, declared, onSuperseded }: Request,
): Steps<StandingLoss[]> {
  const tell = ({ path }: Loss) => onSuperseded?.(merge.oid, pathText(path));
  const standing = forgiveness(db, merge.oid, candidate, later, tell);
  const losses: StandingLoss[] = [];
  for (const judged of merge.losses) {
    yield;
    if (undoesLoss(db, merge, judged, lossy)) continue;
    if (yield* isRepaired(db, candidate, merge, judged, lossy)) continue;
    const loss = yield* standing(judged);
    if (loss === null || !counts(loss, declared)) continue;
    const isObsolete = loss.kind !== "markers" && judged.subtree === undefined &&
      (isReverted(db, tip, merge, judged) ||
        (yield* isCaughtUp(db, { tip, candidate }, merge.parentOids, judged)));
    if (!isObsolete) losses.push({ judged, loss });
  }
  return losses;
}

/** Whether a merge commit is what merging its parents gives, so that it can be made again. */
function* isPlainMerge(
  db: CommitReader,
  graph: CommitGraph,
  { oid, parentOids: [ours, theirs, ...more] }: GraphCommit,
  options: MergeOptions = {},
): Steps<boolean> {
  if (ours === undefined || theirs === undefined || more.length > 0) return false;
  const labels = { ours: "parent1", theirs: "parent2" };
  const merged = yield* mergeSteps(overlay(db), ours, theirs, {
    ...options,
    graph,
    allowUnrelated: true,
    labels,
  });
  return merged.clean && merged.tree === commitTree(db, oid);
}

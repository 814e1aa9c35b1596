/**
 * History after squashes and rebases.
 *
 * A squashed or rebased candidate is not an ancestor of the branch, so git would merge its changes a
 * second time. The trailers of the commit that it became name it. This module shows that commit with
 * the candidate as a second parent, as if it had been merged:
 *
 *   ──A───T───L   branch
 *      \     ╱    this edge says "C became L"
 *       B───C───D
 *
 * The merge base of D and the branch is then C, and only D is new. A cherry-pick or an amend keeps the
 * trailers too, so they need confirmation: from the `done` chain or, on an origin without it, from L's files.
 */
import { isAgentqError } from "../../../errors.ts";
import {
  commitInfo,
  type CommitReader,
  commitsBetween,
  isAncestor,
} from "../../../git/history/history.ts";
import type { Oid } from "../../../git/types.ts";
import { mergeCommits } from "../../../merge/merge-commits.ts";
import { overlay } from "../../../merge/overlay.ts";
import type { WorkingObjects } from "../../queue/objects/working-objects.ts";
import type { Landings } from "../types.ts";
import { hasCommit, mayInclude, mergeOptionsAt, parentsOf, summaryOf } from "./commits.ts";

/** Maps the last commit of a squash or rebase to the candidate that it was made from. */
export type Rewrites = ReadonlyMap<Oid, Oid>;

export type FetchingObjects = CommitReader & Pick<WorkingObjects, "ensure" | "withLazyFetch">;

/**
 * Finds the squashes and rebases on the branch at `tip` that include a commit of `head`, and fetches
 * their candidates. It reads no landing unless the branch's messages show that there may be one.
 */
export async function findRewrites(
  objects: FetchingObjects,
  tip: Oid,
  head: Oid,
  landings: Landings,
  signal?: AbortSignal,
): Promise<Rewrites> {
  const rewrites = new Map<Oid, Oid>();
  const lazily = <T>(work: () => T): Promise<T> => objects.withLazyFetch(work, signal);
  let since = await lazily(() => sinceFork(objects, tip, head));
  const { claims } = since;
  if (claims.size === 0) return rewrites;
  const survey = () =>
    lazily(() => {
      const history = withRewrites(objects, rewrites);
      return withinMerges(history, sinceFork(history, tip, head), claims);
    });

  const recorded = new Set<Oid>();
  for await (const { candidate, landed } of landings()) {
    if (since.claims.get(landed) === candidate) {
      recorded.add(landed);
      if (since.ahead.has(candidate)) {
        // The fork point moves forward, so a long-lived local branch needs only recent landings.
        rewrites.set(landed, candidate);
        since = await survey();
      }
      if ([...since.claims.keys()].every((claim) => recorded.has(claim))) break;
    } else if (!since.behind.has(landed) && objects.has(landed)) {
      // This landing is older than the fork, unless the branch was rewound past it.
      if (await lazily(() => isAncestor(objects, landed, tip))) break;
    }
  }
  // What is left either has no record, or only shares commits with `head`. A stack is confirmed from its bottom.
  const depthOf = (landed: Oid): number => commitsBetween(objects, landed, tip).length;
  const open = await lazily(() =>
    [...since.claims].filter(([landed]) => !rewrites.has(landed))
      .map(([landed, candidate]) => ({ landed, candidate, depth: depthOf(landed) }))
      .sort((a, b) => b.depth - a.depth)
  );
  await fetchKept(objects, open.map(({ candidate }) => candidate), signal);
  for (const { landed, candidate } of open) {
    if (!hasCommit(objects, candidate)) continue;
    const isLanding = recorded.has(landed) ||
      await lazily(() => hasChangesOf(withRewrites(objects, rewrites), landed, candidate));
    if (isLanding) rewrites.set(landed, candidate);
  }
  return rewrites;
}

/** Fetches an old candidate. False if the origin does not have it, as after a move to a new origin. */
export async function fetchIfKept(
  objects: FetchingObjects,
  candidate: Oid,
  signal?: AbortSignal,
): Promise<boolean> {
  await fetchKept(objects, [candidate], signal);
  return hasCommit(objects, candidate);
}

/** Fetches those of the candidates that the origin still has. If it has them all, this takes one request. */
export async function fetchKept(
  objects: FetchingObjects,
  candidates: readonly Oid[],
  signal?: AbortSignal,
): Promise<void> {
  try {
    if (candidates.length > 0) await objects.ensure(candidates, signal);
  } catch (error) {
    if (!isAgentqError(error, "object-missing")) throw error;
    if (candidates.length === 1) return;
    for (const candidate of candidates) await fetchKept(objects, [candidate], signal);
  }
}

/** Whether `landed` is the merge of `candidate` into its parent, or has all of its changes in another way. */
function hasChangesOf(history: CommitReader, landed: Oid, candidate: Oid): boolean {
  // Such an edge would close a cycle.
  if (isAncestor(history, landed, candidate)) return false;
  return [parentsOf(history, landed)[0]!, landed].some((onto) => {
    const options = { ...mergeOptionsAt(history, onto), allowUnrelated: true };
    const { clean, tree } = mergeCommits(overlay(history), onto, candidate, options);
    return clean && tree === summaryOf(history, landed).tree;
  });
}

/** A view of `objects` in which history walks see each rewritten candidate as merged. */
export function withRewrites<T extends CommitReader>(objects: T, rewrites: Rewrites): T {
  if (rewrites.size === 0) return objects;
  const view: CommitReader = {
    has: (oid) => objects.has(oid),
    read: (oid) => objects.read(oid),
    stat: (oid) => objects.stat(oid),
    commitInfo(oid) {
      const { parents, time } = commitInfo(objects, oid);
      const candidate = rewrites.get(oid);
      // The generation numbers of a commit-graph do not hold for the added edges.
      return { parents: candidate ? [...parents, candidate] : parents, time, generation: Infinity };
    },
  };
  return { ...objects, ...view };
}

/** The commits of `head` that the branch lacks, parents first. Every machine gets the same list. */
export function newCommits(history: CommitReader, tip: Oid, head: Oid): Oid[] {
  const unvisited = new Set(commitsBetween(history, tip, head));
  const found: Oid[] = [];
  const stack = unvisited.delete(head) ? [head] : [];
  while (stack.length > 0) {
    const commit = stack.at(-1)!;
    const { parents } = commitInfo(history, commit);
    const next = parents.find((parent) => unvisited.delete(parent));
    if (next !== undefined) stack.push(next);
    else found.push(stack.pop()!);
  }
  return found;
}

interface SinceFork {
  /** The commits of the head that the branch lacks. */
  readonly ahead: ReadonlySet<Oid>;
  /** The commits that the branch has gained since any point at which the head forked from it. */
  readonly behind: ReadonlySet<Oid>;
  /** Maps each squash or rebase in `behind` that may include a commit of `ahead` to the candidate that it names. */
  readonly claims: Map<Oid, Oid>;
}

function sinceFork(history: CommitReader, tip: Oid, head: Oid): SinceFork {
  const ahead = new Set(commitsBetween(history, tip, head));
  const parents = [...ahead].flatMap((commit) => parentsOf(history, commit));
  const forks = new Set(parents.filter((parent) => !ahead.has(parent)));
  const behind = new Set([...forks].flatMap((fork) => commitsBetween(history, fork, tip)));
  const own = [...ahead].map((commit) => summaryOf(history, commit));
  const claims = new Map<Oid, Oid>();
  for (const commit of behind) {
    const candidate = parentsOf(history, commit).length === 1 && summaryOf(history, commit).claim;
    if (candidate && (ahead.has(candidate) || own.some(mayInclude(history, commit)))) {
      claims.set(commit, candidate);
    }
  }
  return { ahead, behind, claims };
}

/**
 * Adds the older `claims` that one side of an unlanded merge has as a landing, and the other as a candidate or a part
 * of one. The gate makes that merge again, and needs the base that it had then.
 */
function withinMerges(
  history: CommitReader,
  since: SinceFork,
  claims: ReadonlyMap<Oid, Oid>,
): SinceFork {
  const older = [...claims].filter(([landed]) =>
    !since.claims.has(landed) && parentsOf(history, landed).length === 1
  );
  if (older.length === 0) return since;
  const all = { ahead: new Set(since.ahead), behind: new Set(since.behind), claims: since.claims };
  for (const commit of since.ahead) {
    const [first, second] = parentsOf(history, commit);
    if (first === undefined || second === undefined) continue;
    const ours = new Set(commitsBetween(history, second, first));
    const theirs = new Set(commitsBetween(history, first, second));
    for (const [landed, candidate] of older) {
      const [branch, own] = theirs.has(landed) ? [theirs, ours] : [ours, theirs];
      if (!branch.has(landed)) continue;
      const commits = [...own].map((oid) => summaryOf(history, oid));
      if (own.has(candidate)) all.ahead.add(candidate);
      else if (!commits.some(mayInclude(history, landed))) continue;
      all.claims.set(landed, candidate);
      for (const oid of branch) all.behind.add(oid);
    }
  }
  return all;
}

/**
 * History after squashes and rebases.
 *
 * A squashed or rebased candidate is not an ancestor of the branch, so git would merge its changes a
 * second time. The `done` chain records which commit it became. This module shows that commit with
 * the candidate as a second parent, as if it had been merged:
 *
 *   ──A───T───L   branch
 *      \     ╱    this edge comes from the record "C became L"
 *       B───C───D
 *
 * The merge base of D and the branch is then C, and only D is new. Patch ids are never compared: they
 * cannot tell a change that has landed from the same change applied again after a revert.
 */
import {
  commitInfo,
  type CommitReader,
  commitsBetween,
  isAncestor,
} from "../../git/history/history.ts";
import type { Oid } from "../../git/types.ts";
import type { WorkingObjects } from "../storage/working-objects.ts";
import type { Landing, Landings } from "./types.ts";
import { claimedCandidate } from "./merge-commit.ts";

/** Maps the last commit of a squash or rebase to the candidate that it was made from. */
export type Rewrites = ReadonlyMap<Oid, Oid>;

/**
 * Finds the squashes and rebases on the branch at `tip` that can affect a merge with `head`, and
 * fetches their candidates. It reads no landing unless the branch has such a commit since `head`
 * forked from it.
 */
export async function findRewrites(
  objects: CommitReader & Pick<WorkingObjects, "ensure" | "withLazyFetch">,
  tip: Oid,
  head: Oid,
  landings: Landings,
  signal?: AbortSignal,
): Promise<Rewrites> {
  const rewrites = new Map<Oid, Oid>();
  const survey = () =>
    objects.withLazyFetch(() => sinceFork(withRewrites(objects, rewrites), tip, head), signal);
  let since = await survey();
  if (since.claims.size === 0) return rewrites;

  // These candidates are not ancestors of `head`, but they may share commits with it.
  const others: Landing[] = [];
  for await (const landing of landings()) {
    const { candidate, landed } = landing;
    if (since.claims.get(landed) === candidate) {
      if (since.ahead.has(candidate)) {
        // The fork point moves forward, so a long-lived local branch needs only recent landings.
        rewrites.set(landed, candidate);
        since = await survey();
      } else others.push(landing);
      for (const known of [landing, ...others]) since.claims.delete(known.landed);
      if (since.claims.size === 0) break;
    } else if (!since.behind.has(landed) && objects.has(landed)) {
      // This landing is older than the fork, unless the branch was rewound past it.
      if (await objects.withLazyFetch(() => isAncestor(objects, landed, tip), signal)) break;
    }
  }
  const needed = others.filter(({ landed }) => since.behind.has(landed));
  await objects.ensure(needed.map(({ candidate }) => candidate), signal);
  for (const { landed, candidate } of needed) rewrites.set(landed, candidate);
  return rewrites;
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

/**
 * The commits of `head` that the branch lacks, parents first. Unlike `commitsBetween`, the list is
 * exact even where commit dates are wrong, so every machine gets the same one.
 */
export function newCommits(history: CommitReader, tip: Oid, head: Oid): Oid[] {
  const unvisited = new Set(commitsBetween(history, tip, head));
  const found = new Set<Oid>();
  const stack = unvisited.delete(head) ? [head] : [];
  while (stack.length > 0) {
    const commit = stack.at(-1)!;
    const { parents } = commitInfo(history, commit);
    const next = parents.find((parent) => unvisited.delete(parent));
    if (next !== undefined) stack.push(next);
    else {
      stack.pop();
      const isNew = parents.some((parent) => found.has(parent)) ||
        !isAncestor(history, commit, tip);
      if (isNew) found.add(commit);
    }
  }
  return [...found];
}

interface SinceFork {
  /** The commits of the head that the branch lacks. */
  readonly ahead: ReadonlySet<Oid>;
  /** The commits that the branch has gained since any point at which the head forked from it. */
  readonly behind: ReadonlySet<Oid>;
  /** Maps each commit of `behind` whose trailers claim a squash or rebase to the candidate that they name. */
  readonly claims: Map<Oid, Oid>;
}

function sinceFork(history: CommitReader, tip: Oid, head: Oid): SinceFork {
  const parentsOf = (commit: Oid) => commitInfo(history, commit).parents;
  const ahead = new Set(commitsBetween(history, tip, head));
  const forks = new Set([...ahead].flatMap(parentsOf).filter((parent) => !ahead.has(parent)));
  const behind = new Set([...forks].flatMap((fork) => commitsBetween(history, fork, tip)));
  const claims = new Map<Oid, Oid>();
  for (const commit of behind) {
    const candidate = parentsOf(commit).length === 1 && claimedCandidate(history, commit);
    if (candidate) claims.set(commit, candidate);
  }
  return { ahead, behind, claims };
}

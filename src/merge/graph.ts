/**
 * The commit graph, and the search for the best common ancestors (merge bases) of two commits.
 *
 * Virtual commits (merges of merge bases) live in the graph only. Their ids cannot clash with real ones.
 */
import type { CommitInfo } from "../git/history/commit-graph.ts";
import { parseCommitLinks } from "../git/objects/commit.ts";
import { bestCommonAncestors, isReachable } from "../git/history/ancestry.ts";
import { commitInfo, type CommitReader } from "../git/history/history.ts";
import type { Oid } from "../git/types.ts";

export interface CommitGraph {
  get(oid: Oid): CommitInfo;
  tree(oid: Oid): Oid;
  /** Adds a commit that exists only in this graph. */
  addVirtual(tree: Oid, parents: readonly Oid[]): Oid;
}

/** A graph that reads each commit once. `shallow` commits have no parents. */
export function commitGraph(db: CommitReader, shallow?: ReadonlySet<Oid>): CommitGraph {
  const commits = new Map<Oid, CommitInfo>();
  const trees = new Map<Oid, Oid>();
  let virtual = 0;
  function get(oid: Oid): CommitInfo {
    const known = commits.get(oid);
    if (known) return known;
    const { parents, time, generation } = commitInfo(db, oid);
    const commit = { parents: shallow?.has(oid) ? [] : parents, time, generation };
    commits.set(oid, commit);
    return commit;
  }
  return {
    get,
    tree: (oid) => trees.get(oid) ?? parseCommitLinks(db.read(oid).data, oid).tree,
    addVirtual(tree, parents) {
      const oid = `virtual-${++virtual}`;
      trees.set(oid, tree);
      const time = Math.max(0, ...parents.map((parent) => get(parent).time));
      commits.set(oid, { parents, time, generation: Infinity });
      return oid;
    },
  };
}

/** Whether the id is that of a commit from {@link CommitGraph.addVirtual}, which no database has. */
export const isVirtual = (oid: Oid): boolean => oid.startsWith("virtual-");

/** The best common ancestors of two commits, newest first. */
export function mergeBases(graph: CommitGraph, one: Oid, two: Oid): Oid[] {
  return bestCommonAncestors(graph.get, one, two);
}

/** Whether `ancestor` is `commit` or one of its ancestors. */
export function isAncestor(graph: CommitGraph, ancestor: Oid, commit: Oid): boolean {
  return ancestor === commit || isReachable(graph.get, ancestor, [commit]);
}

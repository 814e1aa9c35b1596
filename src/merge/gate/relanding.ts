/**
 * Tells work that lands again after its revert from an old tree that brings it back by accident. Both undo the revert,
 * but only the first has a commit for that.
 */
import { commitMessage, readCommit } from "../../git/objects/commit.ts";
import type { Oid } from "../../git/types.ts";
import type { Difference } from "../tree-paths.ts";
import type { Files } from "./files.ts";
import type { GateContext } from "./finding.ts";
import { keysOf } from "./lines.ts";

/** The longest series of commits that is compared with a revert. */
const MAX_COMMITS = 20;

export const messageOf = ({ db }: GateContext, commit: Oid): string =>
  commitMessage(readCommit(db, commit));

export interface Revert {
  readonly message: string;
  readonly changes: readonly Difference[];
}

/**
 * Whether the candidate brings the work back on purpose: a commit has the title that the revert quotes, or consecutive
 * commits do nothing but undo the revert.
 */
export function relands(context: GateContext, commits: readonly Oid[], revert: Revert): boolean {
  const { files, graph } = context;
  const own = new Set(commits);
  const paths = new Set(revert.changes.map(({ path }) => path));
  const undo = netLines(
    files,
    revert.changes.map((one) => ({ ...one, left: one.right, right: one.left })),
  );

  function endsUndo(commit: Oid): boolean {
    for (let first = commit, count = 0; own.has(first) && count < MAX_COMMITS; count++) {
      const [parent, other] = graph.get(first).parents;
      if (parent === undefined || other !== undefined) return false;
      const changes = files.trees.differences(graph.tree(parent), graph.tree(commit));
      if (changes.some(({ path }) => !paths.has(path))) return false;
      if (changes.length === paths.size && netLines(files, changes) === undo) return true;
      first = parent;
    }
    return false;
  }
  const isQuoted = (commit: Oid): boolean =>
    revert.message.includes(`Revert "${messageOf(context, commit).split("\n", 1)[0]}"`);
  return commits.some((commit) => isQuoted(commit) || endsUndo(commit));
}

/** Describes changes by the lines that each file gains and loses, wherever they are in it. */
function netLines(files: Files, changes: readonly Difference[]): string {
  const counts = new Map<string, number>();
  for (const { path, left, right } of changes) {
    for (const [version, step] of [[left, -1], [right, 1]] as const) {
      const text = files.text(version);
      for (const line of text ? keysOf(text) : [version.oid]) {
        const key = `${path}\0${line}`;
        counts.set(key, (counts.get(key) ?? 0) + step);
      }
    }
  }
  return [...counts].filter(([, count]) => count !== 0).sort().join("\n");
}

/** Tells the commits that rewrite a refused candidate from those that were made on top of the rewrite. */
import { parseCommit } from "../../git/objects/commit.ts";
import type { Oid } from "../../git/types.ts";
import type { Version } from "../entry.ts";
import { isAncestor, mergeBases } from "../graph.ts";
import { addedLines } from "./files.ts";
import { type GateContext, keyOf } from "./finding.ts";
import type { Loss, MergedFile } from "./losses.ts";
import type { Review } from "./merges.ts";

/** The search goes back this many commits, which keeps the gate's time linear. */
const MAX_COMMITS = 20;

/**
 * Returns a test for whether the rewrite kept a lost change, and only a later commit edited it. That is so if an
 * ancestor of the candidate adds and removes every line that the refused candidate did in that file.
 * @param review what the merges of the candidate did
 * @param rewritten the commits of the refused candidate
 */
export function laterEditSearch(
  context: GateContext,
  review: Review,
  candidate: Oid,
  rewritten: readonly Oid[],
): (loss: Loss, file: MergedFile) => boolean {
  const { files, graph, tip } = context;
  const verdicts = new Map<MergedFile, boolean>();
  let ancestors: Oid[] | undefined;

  function hasWholeChange(commit: Oid, { base, side, latest }: MergedFile): boolean {
    const tree = graph.tree(commit);
    const after = files.follow(graph.tree(candidate), tree, latest.path);
    const forks = mergeBases(graph, tip, commit);
    return forks.length > 0 && forks.every((fork) => {
      const before = files.follow(tree, graph.tree(fork), after.path);
      files.need([before, after]);
      return includes(added(before, after), added(base, side)) &&
        includes(added(after, before), added(side, base));
    });
  }
  const added = (before: Version, after: Version): Counts => addedLines(files, before, after);

  return ({ hunk }, file) => {
    if (hunk === null) return false;
    // Counting lines does not show a change that only moves them.
    const counted = { "-": added(file.base, file.side), "+": added(file.side, file.base) };
    if (!hunk.lines.every((line) => counted[line.sign].has(keyOf(line)))) return false;
    ancestors ??= parentsOfLaterCommits(context, review, candidate, rewritten);
    if (!verdicts.has(file)) verdicts.set(file, ancestors.some((one) => hasWholeChange(one, file)));
    return verdicts.get(file)!;
  };
}

type Counts = ReadonlyMap<string, number>;

const includes = (all: Counts, part: Counts): boolean =>
  [...part].every(([key, count]) => (all.get(key) ?? 0) >= count);

/**
 * Follows first parents up to a commit whose resolution may have dropped something that is not reported elsewhere.
 * That is a copy of a rewritten commit, which keeps its author and date, or a merge with a superseded loss.
 */
function parentsOfLaterCommits(
  { db, graph, tip }: GateContext,
  { superseded }: Review,
  candidate: Oid,
  rewritten: readonly Oid[],
): Oid[] {
  const authorOf = (commit: Oid): string => parseCommit(db.read(commit).data).author;
  const authors = new Set(rewritten.map(authorOf));
  const parents: Oid[] = [];
  for (let commit = candidate; parents.length < MAX_COMMITS;) {
    const [parent] = graph.get(commit).parents;
    if (parent === undefined || isAncestor(graph, parent, tip)) break;
    if (authors.has(authorOf(commit))) break;
    if (superseded.some(({ merge }) => merge === commit)) break;
    parents.push(parent);
    commit = parent;
  }
  return parents;
}

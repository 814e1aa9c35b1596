/** Finds the commits that tasks account for. Unlike a holding, such a commit has no edit that is left to submit. */
import { orElse } from "../../../errors.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import { mergeCommits } from "../../../merge/merge-commits.ts";
import type { TreeMerge } from "../../../merge/merge-trees.ts";
import { treePaths } from "../../../merge/tree-paths.ts";
import type { MergeOptions } from "../../../merge/types.ts";
import {
  changedPaths,
  mergeOptionsAt,
  parentsOf,
  summaryOf,
} from "../../integrate/provenance/commits.ts";
import { amendsSince, lineagesOf } from "../../integrate/provenance/originals.ts";
import { rebased } from "../../integrate/provenance/own-changes.ts";
import { cloneHistory } from "../../integrate/provenance/reflog.ts";
import { taskHistory } from "./change.ts";
import { holds, isMerge } from "./holdings.ts";
import { editedPaths } from "./own-edits.ts";
import type { Task } from "./task.ts";

/** Leaves out the commits of these tasks, their unamended copies, and merges that only resolve conflicts. */
export function outsideTasks(
  repository: Repository,
  commits: readonly Oid[],
  tasks: readonly Task[],
): Oid[] {
  if (commits.length === 0) return [];
  const { objects } = repository;
  const submitted = new Set(tasks.flatMap((task) => task.commits));
  const lineages = orElse(null, () => lineagesOf(objects, commits, cloneHistory(repository, null)));
  const history = taskHistory(objects, tasks);

  /** An edit has been submitted if a task has the same file. */
  function addsNothing(commit: Oid, merge: (options: MergeOptions) => TreeMerge): boolean {
    const fileIn = (oid: Oid, path: string): Oid =>
      treePaths(history).at(summaryOf(history, oid).tree, path).oid;
    const heads = tasks.map(({ head }) => head).filter((head) =>
      objects.has(head) && !holds(repository, commit, head)
    );
    return orElse(
      false,
      () =>
        editedPaths(
          history,
          summaryOf(history, commit).tree,
          merge,
          mergeOptionsAt(history, commit),
        )
          .every((path) =>
            heads.some((head) =>
              changedPaths(history, head).includes(path) &&
              fileIn(head, path) === fileIn(commit, path)
            )
          ),
    );
  }

  function isSubmitted(commit: Oid): boolean {
    if (submitted.has(commit)) return true;
    if (isMerge(repository, commit)) {
      const [ours, theirs] = parentsOf(objects, commit);
      return addsNothing(commit, (options) => mergeCommits(history, ours!, theirs!, options));
    }
    const lineage = lineages?.get(commit);
    const source = lineage?.versions.find((version) => submitted.has(version));
    if (!lineage || source === undefined || amendsSince(lineage, source).length > 0) return false;
    if (lineage.parts.has(source)) return [...lineage.parts].every((part) => submitted.has(part));
    // A rebase that has stopped for a conflict commits other edits too.
    return addsNothing(commit, (options) => rebased(history, source, commit, options));
  }
  return commits.filter((commit) => !isSubmitted(commit));
}

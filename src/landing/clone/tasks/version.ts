/** Says which version of a task a commit holds. Admission, `reopen` and requeueing all ask here. */
import { orElse } from "../../../errors.ts";
import { commitsBetween } from "../../../git/history/history.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import { mergeTrees } from "../../../merge/merge-trees.ts";
import { treePaths } from "../../../merge/tree-paths.ts";
import { mergeOptionsAt } from "../../integrate/provenance/commits.ts";
import { amendsSince, lineagesOf } from "../../integrate/provenance/originals.ts";
import { cloneHistory, type Rewrite, rewrittenCommits } from "../../integrate/provenance/reflog.ts";
import { ownChange, taskHistory } from "./change.ts";
import { endOf, type Holding, holdingsAt, holds } from "./holdings.ts";
import { isHeld } from "./relate.ts";
import type { Task } from "./task.ts";

export interface HeldVersion {
  /** `earlier` is any version before the last one, or has lost a change of that. */
  readonly kind: "current" | "earlier" | "edited";
  /** It has changes that no submitted version has, such as an amendment or a resolved conflict. */
  readonly isUnsubmitted: boolean;
  /** The files that are as an earlier ticket had them, and those that are as without the task. */
  readonly undone: readonly string[];
  readonly dropped: readonly string[];
}

type Place = Pick<Task, "base" | "head">;

const CURRENT: HeldVersion = { kind: "current", isUnsubmitted: false, undone: [], dropped: [] };
const EDITED: HeldVersion = { ...CURRENT, kind: "edited", isUnsubmitted: true };

/** Where a holding lies among the others, which are ordered from the lowest. */
export function placeOfHolding(holdings: readonly Holding[], holding: Holding, head: Oid): Place {
  const below = holdings.slice(0, holdings.indexOf(holding)).findLast(isHeld);
  return { base: below ? endOf(below) : null, head: isHeld(holding) ? endOf(holding) : head };
}

/** Applies each submitted version in the copy's place, and compares the files. A conflict there is left to the gate. */
export function heldVersion(
  clone: Repository,
  tasks: readonly Task[],
  task: Task,
  copy: Place,
  tip: Oid,
): HeldVersion {
  if (holds(clone, copy.head, task.head)) return copy.head === task.head ? CURRENT : EDITED;
  return orElse(EDITED, () => {
    const history = taskHistory(clone.objects, tasks);
    const { from: without, to: files } = ownChange(history, copy, tip);
    function applied(version: Place): ReturnType<typeof mergeTrees> {
      const { from, to } = ownChange(history, version, tip);
      return mergeTrees(history, from, without, to, mergeOptionsAt(history, tip));
    }
    const differing = (tree: Oid): string[] =>
      treePaths(history).differences(tree, files).map(({ path }) => path);

    const current = applied(task);
    if (current.tree === files) return CURRENT;
    if (isAmendedIn(clone, task, copy.head, tip)) return EDITED;
    const earlier = task.tickets.filter(({ candidate, after }) => candidate !== task.head && !after)
      .flatMap(({ base = null, candidate }) =>
        orElse([], () => [new Set(differing(applied({ base, head: candidate }).tree))])
      );
    const changed = differing(current.tree).filter((path) =>
      !current.stages.some((one) => one.path === path)
    );
    const own = new Set(differing(without));
    const undone = changed.filter((path) => earlier.some((paths) => !paths.has(path)));
    const isUnsubmitted = earlier.every((paths) => paths.size > 0);
    const kind = undone.length > 0 || !isUnsubmitted ? "earlier" : "edited";
    return { kind, isUnsubmitted, undone, dropped: changed.filter((path) => !own.has(path)) };
  });
}

/** Whether the reflog shows that the agent has edited the task's last version itself, by an amend, a reset or `scrub`. */
function isAmendedIn(clone: Repository, task: Task, commit: Oid, tip: Oid): boolean {
  const { objects } = clone;
  const history = cloneHistory(clone, null);
  const lineages = lineagesOf(objects, commitsBetween(objects, tip, commit), history);
  const versions = new Set([...lineages].flatMap(([oid, lineage]) => [oid, ...lineage.versions]));
  const isEdit = ({ old, new: made, subjects, isScrub }: Rewrite): boolean =>
    holds(clone, old, task.head) &&
    (isScrub || subjects.length === 0 && versions.has(made) && !holds(clone, made, task.head));
  return history.withResets.some(isEdit) ||
    [...lineages.values()].some((lineage) => amendsSince(lineage, task.head).length > 0);
}

/** Whether `head` has a rewrite of the task that its agent still has to submit. */
export function holdsNewerVersion(
  clone: Repository,
  tasks: readonly Task[],
  task: Task,
  head: Oid,
  tip: Oid,
): boolean {
  const holdings = holdingsAt(clone, tasks, head, tip);
  const holding = holdings.find((one) => one.task === task);
  if (holding === undefined) return rewrittenCommits(clone, head, tip).has(task.head);
  return (holding.form === "amended" || holding.form === "rebased") &&
    heldVersion(clone, tasks, task, placeOfHolding(holdings, holding, head), tip).kind !==
      "earlier";
}

/**
 * Finds the copies of queued tasks that an amend, a rebase or a rebuild has left in HEAD. They are not unfinished work:
 * if they came back after a repair, the next `submit` would queue them in its place.
 */
import { orElse } from "../../../errors.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import { recordedIn } from "../../integrate/provenance/headers.ts";
import { lineagesOf } from "../../integrate/provenance/originals.ts";
import { cloneHistory } from "../../integrate/provenance/reflog.ts";
import { endOf, type Holding, holdingsAt, holds } from "./holdings.ts";
import { subjectsOf } from "./new-work.ts";
import { isOutdated, type Position } from "./position.ts";
import { isWhole } from "./relate.ts";
import { isOpen, type Task } from "./task.ts";
import { heldVersion, placeOfHolding } from "./version.ts";

export interface Copy {
  readonly task: Task;
  /** Its last commit. */
  readonly head: Oid;
  /** It has changes that no submitted version has, such as an amendment or a resolved conflict. */
  readonly isEdited: boolean;
  /** It was made from the task's newest version, and the tasks below it are still wanted as they are here. */
  readonly isCurrent: boolean;
}

/** The copies that are stacked on the position's task, lowest first. A resemblance is not enough. */
export function findCopies(
  clone: Repository,
  tasks: readonly Task[],
  position: Position,
  tip: Oid,
): Copy[] {
  const copies: Copy[] = [];
  if (position.head === position.base || position.head === tip) return copies;
  let isBelowCurrent = !isOutdated(tasks, position.task, position.base);
  for (const holding of holdingsAt(clone, tasks, position.head, tip)) {
    const { task, form } = holding;
    const head = endOf(holding);
    const base = copies.at(-1)?.head ?? position.base;
    if (base !== null && holds(clone, base, head)) continue;
    if (base !== null && !holds(clone, head, base)) break;
    if (task.branch !== position.branch) break;
    if (!orElse(false, () => isMadeFromTasks(clone, tasks, holding))) break;
    const { kind, isUnsubmitted } = heldVersion(clone, tasks, task, { base, head }, tip);
    const isEdited = form === "amended" || isReworded(clone, holding) || isUnsubmitted;
    const isCurrent: boolean = isBelowCurrent && isWhole(holding) && kind !== "earlier";
    copies.push({ task, head, isEdited, isCurrent });
    isBelowCurrent = isCurrent && isOpen(task);
  }
  return copies;
}

/**
 * Whether each commit is recorded as made from submitted ones. A task may have been rebased onto other work, and a
 * rebuild with a conflict may have made one commit of both.
 */
function isMadeFromTasks(clone: Repository, tasks: readonly Task[], holding: Holding): boolean {
  const { objects } = clone;
  const submitted = new Set(tasks.flatMap(({ commits }) => commits));
  // The task may have been built on commits that a force-push has removed since.
  const isSubmitted = (oid: Oid): boolean =>
    submitted.has(oid) || holds(clone, holding.task.head, oid);
  const lineages = lineagesOf(objects, holding.commits, cloneHistory(clone, null));
  return holding.form !== "combined" && [...lineages].every(([oid, { versions }]) => {
    const { sources } = recordedIn(objects, oid);
    return [oid, ...versions].some(isSubmitted) &&
      (sources.length < 2 || sources.every(isSubmitted));
  });
}

function isReworded(clone: Repository, { task, commits }: Holding): boolean {
  const known = subjectsOf(clone, task.commits);
  return subjectsOf(clone, commits).some((subject) => !known.includes(subject));
}

/**
 * The position with its copies counted as their tasks, up to the first that has edits which would then be lost.
 * @param repaired the copy that is about to be checked out. Its edits, and those below it, are not lost.
 */
export function aboveCopies(
  position: Position,
  copies: readonly Copy[],
  repaired?: Copy,
): Position {
  const kept = repaired ? copies.indexOf(repaired) : -1;
  const edited = copies.findIndex(({ isEdited }, index) => isEdited && index > kept);
  const top = (edited < 0 ? copies : copies.slice(0, edited)).at(-1);
  return top ? { ...position, task: top.task.name, base: top.head } : position;
}

/** The copies that a position counts as their tasks. */
export const countedIn = ({ base }: Position, copies: readonly Copy[]): Copy[] =>
  copies.slice(0, copies.findIndex(({ head }) => head === base) + 1);

/** The copy that a repair of the task starts from, because the submitted version lacks edits that it has. */
export function editedCopyOf(copies: readonly Copy[], { name }: Task): Copy | undefined {
  const index = copies.findIndex(({ task, isCurrent }) => task.name === name && isCurrent);
  return copies.slice(0, index + 1).some(({ isEdited }) => isEdited) ? copies[index] : undefined;
}

/** The commits of work that look like earlier versions of tasks which have been repaired since. */
export function outdatedCommits(
  clone: Repository,
  tasks: readonly Task[],
  head: Oid,
  tip: Oid,
): Oid[] {
  const holdings = holdingsAt(clone, tasks, head, tip);
  return holdings.flatMap((holding) => {
    const { task, commits } = holding;
    if (commits.some((oid) => holds(clone, task.head, oid))) return [];
    const { kind } = heldVersion(clone, tasks, task, placeOfHolding(holdings, holding, head), tip);
    if (isWhole(holding) && kind !== "earlier") return [];
    const known = subjectsOf(clone, task.commits);
    return commits.filter((oid) => known.includes(subjectsOf(clone, [oid])[0]!));
  });
}

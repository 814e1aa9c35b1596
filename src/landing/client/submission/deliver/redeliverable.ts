/** Decides whether a task whose submit has failed is still what its agent wants to land. */
import { orElse } from "../../../../errors.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import { changedPaths } from "../../../integrate/provenance/commits.ts";
import { isDelayed } from "../../../clone/tasks/faults.ts";
import { holds, isMerge } from "../../../clone/tasks/holdings.ts";
import type { TaskStore } from "../../../clone/tasks/store.ts";
import type { Task } from "../../../clone/tasks/task.ts";
import { workAmong } from "../../../clone/working-copy/uncommitted.ts";

const WHOLE_TREE = "";

/**
 * Whether `wait` may send the task. Its agent saw the submit fail, and may have dropped, undone or corrected the work since.
 * So HEAD must still be that task, or a later task that holds it, and the task's files must have no uncommitted edits.
 */
export function isRedeliverable({ clone, list }: TaskStore, task: Task): boolean {
  if (!isDelayed(task)) return false;
  const head = clone.head().oid;
  return list().some((one) => one.head === head && holds(clone, one.head, task.head)) &&
    editedFilesOf(clone, task).length === 0;
}

/** The task's files that have uncommitted edits, as byte strings. A file that it deleted counts if it is back. */
export function editedFilesOf(clone: Repository, task: Task): readonly string[] {
  const paths = task.commits.filter((oid) => !isMerge(clone, oid))
    .flatMap((oid) => orElse([WHOLE_TREE], () => changedPaths(clone.objects, oid)));
  return workAmong(clone, [...new Set(paths)]);
}

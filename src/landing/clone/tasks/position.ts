/** Where work stands in a stack, and where it belongs after the task below it has changed. */
import * as z from "zod/mini";
import type { Oid } from "../../../git/types.ts";
import { oid } from "../../queue/chain/message-schemas.ts";
import { type Task, tasksBelow, taskState } from "./task.ts";

/** Where a worktree was. */
export const positionSchema = z.object({
  head: oid,
  local: z.nullable(z.string()),
  /** The branch that its work was for. */
  branch: z.string(),
  /** The topmost task in `head`, and the commit of that task. */
  task: z.nullable(z.string()),
  base: z.nullable(oid),
});

export type Position = z.infer<typeof positionSchema>;

/** Whether work on the commit `base` of a task holds something that will not land in that form. */
export function isOutdated(tasks: readonly Task[], name: string | null, base: Oid | null): boolean {
  const task = tasks.find((one) => one.name === name);
  if (task === undefined || base === null) return false;
  if (task.head !== base || taskState(task) === "given-up") return true;
  const others = tasks.filter((one) => one !== task);
  return taskState(task) !== "landed" && isOutdated(others, task.parent, task.base);
}

/** The open task that work on the named one belongs on now. Null if it belongs on the branch. */
export function successorOf(tasks: readonly Task[], name: string | null): Task | null {
  const task = tasks.find((one) => one.name === name);
  const kept = task &&
    [task, ...tasksBelow(tasks, task)].find((one) => taskState(one) !== "given-up");
  return kept && taskState(kept) !== "landed" ? kept : null;
}

/** The task that the one with this head is stacked on. */
export const taskUnder = (tasks: readonly Task[], head: Oid | null): Task | null =>
  successorOf(tasks, tasks.find((task) => task.head === head)?.parent ?? null);

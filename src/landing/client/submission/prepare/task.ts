/** What a submit takes from a task's record before it has opened a queue. */
import type { Oid } from "../../../../git/types.ts";
import type { Context } from "../../call/context.ts";
import { reopenedTask } from "../../call/inventory.ts";
import { tasksOf } from "../../call/tasks.ts";
import { taskState } from "../../../clone/tasks/task.ts";

/** Whether a merge into this commit repairs a task. After a conflict, `submit` starts one without `reopen`. */
export const isRepairOf = (context: Context, commit: Oid): boolean =>
  reopenedTask(context) !== undefined ||
  tasksOf(context).list().some((task) => task.head === commit && taskState(task) === "refused");

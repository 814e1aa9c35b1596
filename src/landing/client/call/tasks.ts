/** The tasks of a call's clone. */
import { openTasks, type TaskStore } from "../../clone/tasks/store.ts";
import type { Context } from "./context.ts";
import { stateOrNull } from "./session.ts";

/** @throws `not-a-repository` */
export const tasksOf = (context: Context): TaskStore =>
  openTasks(context.repository(), stateOrNull(context));

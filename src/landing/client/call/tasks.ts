/** The tasks of a call's clone. */
import { taskQueueOf } from "../../clone/tasks/events.ts";
import { openTasks, type TaskStore } from "../../clone/tasks/store.ts";
import { isInQueue, type Task } from "../../clone/tasks/task.ts";
import type { Queue } from "../../queue/chain/snapshot.ts";
import type { Context } from "./context.ts";
import { stateOrNull } from "./session.ts";

/** @throws `not-a-repository` */
export const tasksOf = (context: Context): TaskStore =>
  openTasks(context.repository(), stateOrNull(context));

/** Empty without a clone. */
export const listTasks = (context: Context): Task[] =>
  context.repositoryOrNull() === null ? [] : tasksOf(context).list();

/** The clone's tasks in an open queue. Empty without a clone. */
export const tasksInQueue = (context: Context, queue: Queue): Task[] =>
  listTasks(context).filter((task) => isInQueue(task, taskQueueOf(queue)));

/** A queue that has landed nothing yet creates its branch, so a waiter has to stop when the default branch is renamed. */
import type { Context } from "../call/context.ts";
import { tasksOf } from "../call/tasks.ts";
import { openQueue, type Queue, type Snapshot } from "../../queue/chain/snapshot.ts";
import { taskQueueOf } from "../../clone/tasks/events.ts";
import { hasLostBranch, lostBranchError } from "../../clone/tasks/renamed.ts";
import { findTasks, isInQueue } from "../../clone/tasks/task.ts";

/**
 * Reads a queue whose branch is missing once more, together with the origin's HEAD.
 * @throws `branch-unknown` if the ticket's task has to move
 */
export async function rereadUnlessRenamed(
  context: Context,
  queue: Queue,
  ticket: number,
): Promise<Snapshot> {
  const { namespace, branchName: branch } = queue.names;
  const view = await openQueue(queue.origin, { namespace, branch, signal: context.signal });
  const tasks = context.repositoryOrNull() ? tasksOf(context).list() : [];
  const task = findTasks(tasks, ticket).find((one) => isInQueue(one, taskQueueOf(queue)));
  if (task && hasLostBranch(task, view)) throw lostBranchError(tasks, task);
  return view.snapshot;
}

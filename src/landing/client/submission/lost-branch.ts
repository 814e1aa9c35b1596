/** A queue that has landed nothing yet creates its branch, so a waiter has to stop when the default branch is renamed. */
import type { Context } from "../call/context.ts";
import { openQueue, type Queue, type Snapshot } from "../../queue/chain/snapshot.ts";
import { hasLostBranch, lostBranchError } from "../../clone/tasks/renamed.ts";
import { findTasks } from "../../clone/tasks/task.ts";
import { listTasks, tasksInQueue } from "../call/tasks.ts";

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
  const [task] = findTasks(tasksInQueue(context, queue), ticket);
  if (task && hasLostBranch(task, view)) throw lostBranchError(listTasks(context), task);
  return view.snapshot;
}

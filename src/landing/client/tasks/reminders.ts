/** Reminds an agent of refusals that it has not seen. They stay unseen, so that `wait` still shows their reports. */
import { spell } from "../../../advice/spell.ts";
import { isAgentqError } from "../../../errors.ts";
import type { Call } from "../../call/options.ts";
import { openSession } from "../../call/session.ts";
import { tasksOf } from "../../call/tasks.ts";
import { describeTask, wordsFor } from "../../tasks/naming.ts";
import { refreshTasks } from "../../tasks/refresh.ts";
import {
  hasUnseenRefusal,
  lastTicket,
  type Task,
  tasksBelow,
  taskState,
} from "../../tasks/task.ts";
import { ANY_BRANCH, callOn, ownTasks, queueKey } from "./find.ts";

const MAX_NAMED = 3;

/**
 * Reads the results of the worktree's waiting tasks. Without any, it makes no request.
 * @param reported the task that the command reports itself
 * @param isFresh the command has just read that task's queue
 */
export async function refreshWaiting(
  context: Call<unknown>,
  reported?: string,
  isFresh = false,
): Promise<void> {
  const waiting = ownTasks(context).filter((task) =>
    task.name !== reported && taskState(task) === "waiting"
  );
  const queues = new Map(waiting.map((task) => [queueKey(task), task]));
  const current = isFresh && reported && tasksOf(context).get(reported);
  if (current) queues.delete(queueKey(current));
  for (const queue of queues.values()) {
    try {
      const session = await openSession(callOn(context, queue), { cached: true });
      await refreshTasks(tasksOf(context), session, context.signal);
    } catch (error) {
      // The command has done its own work, and the next one asks again.
      if (!isAgentqError(error)) throw error;
    }
  }
}

/** At most one warning. */
export function unseenRefusals(context: Call<unknown>, reported?: string): string[] {
  const tasks = ownTasks(context);
  const isKnown = (task: Task): boolean => taskState(task) === "refused" && !hasUnseenRefusal(task);
  // A task that is blocked by a known refusal needs nothing of its own.
  const unseen = tasks.filter((task) =>
    task.name !== reported && hasUnseenRefusal(task) &&
    !(taskState(task) === "blocked" && tasksBelow(tasks, task).some(isKnown))
  );
  const refused = unseen.map((task) => {
    const { ticket, reason } = lastTicket(task);
    return `${describeTask(task)} (${task.shared ? "" : `ticket ${ticket}: `}${reason})`;
  });
  if (refused.length === 0) return [];
  const more = refused.length > MAX_NAMED ? ` and ${refused.length - MAX_NAMED} more` : "";
  // Without a name, `wait` would repeat the known refusal, whose advice may lead back here.
  const command = tasks.some(isKnown)
    ? spell("wait", ANY_BRANCH, ...wordsFor(unseen[0]!))
    : spell("wait", ANY_BRANCH);
  return [
    `${refused.slice(0, MAX_NAMED).join(", ")}${more} did not land. To see why, run ${command}`,
  ];
}

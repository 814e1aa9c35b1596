/** Reminds an agent of refusals that it has not seen. They stay unseen, so that `wait` still shows their reports. */
import { spell } from "../../../advice/spell.ts";
import { isAgentqError } from "../../../errors.ts";
import type { Call } from "../../call/options.ts";
import { openSession } from "../../call/session.ts";
import { tasksOf } from "../../call/tasks.ts";
import { refreshTasks } from "../../tasks/events.ts";
import { describeTask, hasUnseenRefusal, lastTicket, taskState } from "../../tasks/task.ts";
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
  const unseen = ownTasks(context).filter((task) =>
    task.name !== reported && hasUnseenRefusal(task)
  );
  const refused = unseen.map((task) => {
    const { ticket, reason } = lastTicket(task);
    return `${describeTask(task)} (ticket ${ticket}: ${reason})`;
  });
  if (refused.length === 0) return [];
  const more = refused.length > MAX_NAMED ? ` and ${refused.length - MAX_NAMED} more` : "";
  return [
    `${refused.slice(0, MAX_NAMED).join(", ")}${more} did not land. To see why, run ${
      spell("wait", ANY_BRANCH)
    }`,
  ];
}

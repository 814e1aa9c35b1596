/** Reminds an agent of refusals that it has not seen. They stay unseen, so that `wait` still shows their reports. */
import { spell } from "../../../../../advice/spell.ts";
import { isAgentqError } from "../../../../../errors.ts";
import type { Call } from "../../../call/options.ts";
import { type LandingSession, openSession } from "../../../call/session.ts";
import { tasksOf } from "../../../call/tasks.ts";
import { describeTask, wordsFor } from "../../../../clone/tasks/naming.ts";
import { nextStep } from "../../../../clone/tasks/next-step.ts";
import { refreshTasks } from "../../../../clone/tasks/refresh.ts";
import {
  hasUnseenRefusal,
  lastTicket,
  type Task,
  tasksBelow,
  taskState,
} from "../../../../clone/tasks/task.ts";
import { ANY_BRANCH, callOn, ownTasks, queueKey } from "../shared/find.ts";

const MAX_NAMED = 3;

/**
 * Reads the results of the worktree's waiting tasks, and of those with an unseen refusal, which somebody may have
 * approved or repaired since the waiter recorded it. Without any, it makes no request.
 * @param reported the task that the command reports itself
 * @param isFresh the command has just read that task's queue
 */
export async function refreshWaiting(
  context: Call<unknown>,
  reported?: string,
  isFresh = false,
): Promise<void> {
  const waiting = ownTasks(context).filter((task) =>
    task.name !== reported && (taskState(task) === "waiting" || hasUnseenRefusal(task))
  );
  const current = isFresh && reported && tasksOf(context).get(reported);
  const others = waiting.filter((task) => !current || queueKey(task) !== queueKey(current));
  await refreshQueuesOf(context, others);
}

/** @returns the queues that could be read */
export async function refreshQueuesOf(
  context: Call<unknown>,
  tasks: readonly Task[],
): Promise<LandingSession[]> {
  const sessions: LandingSession[] = [];
  const queues = new Map(tasks.map((task) => [queueKey(task), task]));
  for (const queue of queues.values()) {
    try {
      const session = await openSession(callOn(context, queue), { cached: true });
      await refreshTasks(tasksOf(context), session, context.signal);
      sessions.push(session);
    } catch (error) {
      // The command has done its own work, and the next one asks again.
      if (!isAgentqError(error)) throw error;
    }
  }
  return sessions;
}

/** Reads the results of one queue from a snapshot that the command has already. */
export async function refreshFrom(context: Call<unknown>, session: LandingSession): Promise<void> {
  await refreshTasks(tasksOf(context), session, context.signal).catch((error) => {
    if (!isAgentqError(error)) throw error;
  });
}

/** Whether the task was only blocked, by a cause that has gone. `wait` then queues it again without the agent. */
function isReadyAgain(task: Task, tasks: readonly Task[]): boolean {
  const facts = { tasks, refusals: new Map(), tip: null, now: 0, urgent: undefined };
  return nextStep(task, facts).do === "requeue";
}

/**
 * At most one warning.
 * @param advisesWait the command tells the agent to run `wait` in any case
 */
export function unseenRefusals(
  context: Call<unknown>,
  reported?: string,
  advisesWait = false,
): string[] {
  const reminder = reminderOf(context, reported);
  return reminder && (reminder.needAgent.length > 0 || !advisesWait) ? [reminder.text] : [];
}

export interface Reminder {
  /** It ends with the command. */
  readonly text: string;
  readonly command: string;
  /** The tasks that `wait` cannot simply queue again. */
  readonly needAgent: readonly Task[];
}

export function reminderOf(context: Call<unknown>, reported?: string): Reminder | null {
  const tasks = ownTasks(context);
  const isKnown = (task: Task): boolean => taskState(task) === "refused" && !hasUnseenRefusal(task);
  // A task that is blocked by a known refusal needs nothing of its own.
  const unseen = tasks.filter((task) =>
    task.name !== reported && hasUnseenRefusal(task) &&
    !(taskState(task) === "blocked" && tasksBelow(tasks, task).some(isKnown))
  );
  const needAgent = unseen.filter((task) => !isReadyAgain(task, tasks));
  if (needAgent.length === 0) {
    if (unseen.length === 0) return null;
    const more = unseen.length > 1 ? ` and ${unseen.length - 1} more` : "";
    const command = spell("wait", ANY_BRANCH);
    const text = `${
      describeTask(unseen[0]!)
    }${more} can be queued again. To do that, run ${command}`;
    return { text, command, needAgent };
  }
  const refused = needAgent.map((task) => {
    const { reason, needsChanges } = lastTicket(task);
    const why = needsChanges ? "changes requested" : reason;
    return `${describeTask(task)} (${why})`;
  });
  const more = refused.length > MAX_NAMED ? ` and ${refused.length - MAX_NAMED} more` : "";
  // Without a name, `wait` would repeat the known refusal, whose advice may lead back here.
  const command = tasks.some(isKnown)
    ? spell("wait", ANY_BRANCH, ...wordsFor(needAgent[0]!))
    : spell("wait", ANY_BRANCH);
  const names = refused.slice(0, MAX_NAMED).join(", ");
  return { text: `${names}${more} did not land. To see why, run ${command}`, command, needAgent };
}

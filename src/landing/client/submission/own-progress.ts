/** Tells a waiting caller what the lander's steps mean for the caller's own tasks. */
import type { Call } from "../call/options.ts";
import { numberOf, type TicketEntry } from "../../queue/chain/chain.ts";
import { hasResult } from "../../queue/chain/early.ts";
import { taskNumberOf } from "../../queue/chain/task-names.ts";
import { runningIn, waitOf, withHeldFailures } from "../../lander/loop/describe-wait.ts";
import { describeObstacle } from "../../lander/loop/progress.ts";
import type { Action, View, Work } from "../../lander/loop/view.ts";
import { estimateWaits } from "../../reports/estimate.ts";
import { HOST } from "../../lander/train/facts.ts";
import { type ActiveRun, activityOf, isBehindFailure } from "../../lander/train/progress.ts";
import {
  type Activity,
  describeProgress,
  type QueuedTask,
  type TaskProgress,
} from "../../lander/train/progress-text.ts";
import { isProbe } from "../../lander/train/run-kind.ts";

export interface OwnProgress {
  /** Options for `waitForTicket`. */
  readonly listeners: {
    onTicket(entry: TicketEntry): void;
    onProgress(text: string, shown?: string): void;
    onAction(view: View, action: Action): void;
  };
  /** Empty if the lander's last message, such as an error that it retries, says more. */
  atEnd(isTimeUp: boolean): TaskProgress[];
}

/** The last line of each call, without its estimates. One call may wait for several tickets in turn. */
const lastLines = new WeakMap<object, string>();

/** @param known the caller's tasks in this queue, if it has more than the one of `ticket` */
export function followProgress(
  { progress, updateTasks = (text) => progress.update(text) }: Pick<
    Call<unknown>,
    "progress" | "updateTasks"
  >,
  ticket: number,
  known: readonly QueuedTask[] = [],
): OwnProgress {
  const own = new Map<number, QueuedTask>([{ ticket }, ...known].map((one) => [one.ticket, one]));
  const followed = (activity: Activity): TaskProgress[] => [{ ...own.get(ticket)!, activity }];
  let latest = (): TaskProgress[] => followed({ is: "queued" });
  let lastMessage: "merge" | "notice" | "step" = "step";
  let startedIn: View | undefined;

  function tell(tasks: readonly TaskProgress[], isDelayed = false): void {
    const summary = describeProgress(tasks.map((one) => ({ ...one, remainingMs: undefined })));
    if (summary === "" || summary === lastLines.get(progress)) return;
    lastLines.set(progress, summary);
    updateTasks(describeProgress(tasks), { summary, ...(isDelayed && { isDelayed }) });
  }

  return {
    listeners: {
      onTicket: ({ message }) => void own.set(ticket, { ticket, task: taskNumberOf(message) }),
      onProgress(text, shown) {
        if (shown === undefined) {
          lastMessage = "notice";
          lastLines.delete(progress);
          return progress.update(text);
        }
        lastMessage = text.endsWith(": merging") ? "merge" : "step";
        if (text === `ticket ${ticket}: merging`) tell(followed({ is: "merging" }));
      },
      onAction(view, action) {
        // A neighbour was quicker to start the run, which the next view shows.
        if (action.do === "sleep" && view === startedIn) return;
        if (action.do === "start") startedIn = view;
        if (view.work || action.do === "sleep") {
          latest = () => progressAt(view, action, [...own.values()]);
        }
        const turn = action.do === "sleep" ? action.turn : null;
        const isNews = turn ? turn.why !== "until" : action.do === "start" || action.do === "stage";
        // The lander has a notice for a cancelled ticket.
        if (!isNews || view.control.cancelled.includes(ticket)) return;
        const tasks = latest();
        const isBehindOthers = !own.has(view.snapshot.next) &&
          tasks.some(({ activity }) =>
            ["behind a failure", "in a failed run"].includes(activity.is)
          );
        const lacksSlot = turn?.why === "not-now" && turn.wait?.waitReason === "slot";
        const lacksCpus = action.do === "sleep" && action.lacksCpus?.load === "full";
        const isInstalling = tasks.some(({ activity }) =>
          activity.is === "behind an install" || activity.is === "checking" && activity.isInstalling
        );
        tell(tasks, isBehindOthers || lacksSlot || lacksCpus || isInstalling);
      },
    },
    atEnd(isTimeUp) {
      if (!isTimeUp || lastMessage === "step") return latest();
      // Unlike a check, a merge does not go on between calls.
      return lastMessage === "merge" ? followed({ is: "out of time for a merge" }) : [];
    },
  };
}

function progressAt(view: View, action: Action, tasks: readonly QueuedTask[]): TaskProgress[] {
  const { snapshot, work, now } = view;
  const waiting = tasks.filter(({ ticket }) => !hasResult(snapshot, ticket));
  const because = action.do === "sleep" ? describeObstacle(action.turn) : null;
  if (because !== null || work === null) {
    const activity: Activity = because === null ? { is: "queued" } : { is: "held", because };
    return waiting.map((task) => ({ ...task, activity }));
  }
  const { name, slotHolders } = work.machine;
  const train = withHeldFailures(work);
  const running: ActiveRun[] = runningIn(work);
  if (action.do === "start") {
    const subject = { ...action.span.subject, fresh: action.fresh };
    running.push({ subject, machine: name, startedAt: now, local: {} });
  } else if (action.do === "stage") {
    running.push({ subject: action.span.subject, machine: HOST, startedAt: now });
  }
  const lacksSlot = action.do === "sleep" && action.lacksSlot === true;
  const lacksCpus = action.do === "sleep" ? action.lacksCpus : undefined;
  return waiting.map(({ ticket, task }) => {
    const wait = waitOf(view, work, ticket, lacksSlot, lacksCpus);
    const activity = activityOf(ticket, wait, { train, running, slotHolders });
    const isOnCourse = (activity.is === "checking" && !activity.isInstalling ||
      activity.is === "behind a check") &&
      !isBehindFailure(train, ticket);
    const remainingMs = isOnCourse ? timeLeft(work, running, ticket, now) : undefined;
    return { ticket, task, activity, remainingMs };
  });
}

/** Undefined if no check has been timed yet, or if a run is overdue. */
function timeLeft(
  { train, runMs, config: { batch } }: Work,
  running: readonly ActiveRun[],
  ticket: number,
  now: number,
): number | undefined {
  const runs = running.filter((run) => !isProbe(run))
    .map(({ subject: { first, last, coversFrom = first }, startedAt }) => ({
      first: coversFrom,
      last,
      startedAt,
    }))
    .filter(({ first }) => first <= ticket);
  const ages = runs.map(({ startedAt }) => Math.max(0, now - startedAt));
  if (runs.length === 0 || Math.max(...ages) >= runMs) return undefined;
  const upToOwn = train.places.filter((one) =>
    one.state === "waiting" && numberOf(one.ticket) <= ticket
  );
  const waitMs = estimateWaits(
    upToOwn.map(({ ticket: { message } }) => ({ message, stage: "waiting" })),
    { duration: runMs, batch, runs, pushedTip: null },
  ).get(ticket);
  return waitMs && waitMs - Math.min(...ages);
}

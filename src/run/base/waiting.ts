/**
 * Jobs that wait for another job or for a task. A queue can neither skip a message nor shorten its delay. So such a job
 * goes back for a moment only, and the worker takes nothing while every message that is due is known to wait.
 */
import { systemClock } from "../../platform/clock.ts";
import { Deferral } from "../../queuefs/worker/reason.ts";
import type { Landing } from "./landing.ts";
import type { Wait } from "../rules/decide.ts";
import { outlookOf } from "../rules/run-end.ts";
import type { Task } from "../rules/task.ts";
import { type JobName, keyOf, labelOf, nameOf } from "./records.ts";
import { messagesOf, type Queues } from "./run.ts";

const FIRST_DELAY_MS = 1000;
const MAX_DELAY_MS = 30_000;
/** A job that waits keeps its place. The worker needs up to this long for each, to get to the jobs behind them. */
const PASS_MS = 3000;

export interface Waiting {
  /** Returns the error that puts the job back. */
  defer(job: JobName, reason: string, wait: Wait | null): Deferral;
  /** It is undefined unless the job is deferred. */
  waitOf(job: JobName): Wait | null | undefined;
  /** Call it when a job goes on. */
  forget(job: JobName): void;
  /** @param isEnding only the jobs that await approval count */
  look(isEnding: boolean): Promise<ReturnType<typeof outlookOf>>;
}

const delayAfter = (count: number, jobs = 0): number =>
  Math.min(FIRST_DELAY_MS * 2 ** count, Math.max(MAX_DELAY_MS, jobs * PASS_MS));
const isOver = (wait: Wait | null): boolean => !wait || Date.now() >= (wait.until ?? Infinity);

export function createWaiting(queues: Queues, landing: Landing): Waiting {
  const deferred = new Map<string, { readonly count: number; readonly wait: Wait | null }>();
  /** One listing of the open tasks serves all jobs. While nothing happens, it is read ever more rarely. */
  let listing: { at: number; count: number; tasks: Map<string | null, Task> } | undefined;

  async function openTasks(isUrgent: boolean): Promise<Map<string | null, Task>> {
    const at = systemClock.monotonic();
    if (!listing || isUrgent || at - listing.at >= delayAfter(listing.count)) {
      // The job itself deals with an origin that cannot be read.
      const all = await landing.use((client) => client.tasks({ open: true })).catch(() => []);
      const tasks = new Map(all.toReversed().map((task) => [task.key, task]));
      listing = { at, count: (listing?.count ?? -1) + 1, tasks };
    }
    return listing.tasks;
  }

  /** It spares the listing of a long queue. Where calls are expensive, queues are short. */
  async function isNextFree(): Promise<boolean> {
    const queue = queues.queues[0]!;
    const next = queues.backend.pace ? null : await queues.backend.peek(queue);
    const label = next && `${labelOf({ queue, id: next.id })} `;
    return label !== null && ![...deferred.keys()].some((key) => key.startsWith(label));
  }

  async function look(isEnding: boolean, isUrgent = false): ReturnType<Waiting["look"]> {
    if (!isEnding && (deferred.size === 0 || await isNextFree())) return "take";
    const messages = await messagesOf(queues);
    const busy = new Set(messages.filter(({ state }) => state === "processing").map(labelOf));
    const idle = messages.filter((one) => !busy.has(labelOf(one))).map((message) => ({
      isDue: (message.dueAt ?? 0) <= Date.now(),
      wait: deferred.get(keyOf(nameOf(message)))?.wait ?? null,
    })).filter(({ wait }) => !isEnding || wait?.until !== undefined);
    if (isEnding && idle.length === 0) return "stuck";
    if (idle.some(({ isDue, wait }) => isDue && isOver(wait))) return "take";
    const tasks = idle.some(({ wait }) => wait && "key" in wait) ? await openTasks(isUrgent) : null;
    const pending = idle.map(({ isDue, wait }) => {
      return { isDue, wait, task: wait && "key" in wait ? tasks!.get(wait.key) : undefined };
    });
    const outlook = outlookOf(pending, new Set(messages.map(({ id }) => id)), busy.size > 0);
    // Only a new listing can end a run.
    const isStale = tasks !== null && !isUrgent && listing!.count > 0;
    return outlook === "stuck" && isStale ? await look(isEnding, true) : outlook;
  }

  return {
    defer(job, reason, wait) {
      const count = deferred.get(keyOf(job))?.count ?? 0;
      deferred.set(keyOf(job), { count: count + 1, wait });
      listing = undefined;
      return new Deferral(reason, delayAfter(count, wait?.until ? deferred.size : 0));
    },
    waitOf: (job) => deferred.get(keyOf(job))?.wait,
    forget: (job) => void deferred.delete(keyOf(job)),
    look,
  };
}

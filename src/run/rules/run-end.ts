/** When a run ends although its queues are not empty. */
import type { Wait } from "./decide.ts";
import type { Excuse } from "./limit.ts";
import { isQueued, newestTicket, type Task } from "./task.ts";

/** A pause of this length, in which no job began or ended, separates two nights. */
export const DAY_MS: number = 8 * 3600_000;

/** In dollars. It is null for a start that was killed, or has ended without saying. */
export type Cost = number | null;

/** The starts of a run. Each counts, because even a failed one may have cost money. */
export interface Spending {
  readonly starts: number;
  /** Of the starts that have ended. */
  readonly costs: readonly Cost[];
  /** Of the runs before it that have died. */
  readonly inherited: readonly Cost[];
}

/** An unknown cost counts as much as the dearest start. */
export function usdSpent({ costs, inherited }: Spending): number {
  const all = [...inherited, ...costs];
  const dearest = all.reduce<number>((most, usd) => Math.max(most, usd ?? 0), 0);
  return all.reduce<number>((sum, usd) => sum + (usd ?? dearest), 0);
}

/** The cap that allows no further start. */
export function capReached(
  spending: Spending,
  { maxRuns, maxCost }: { readonly maxRuns: number; readonly maxCost: number },
): "unknown-cost" | "cost" | "starts" | null {
  const usd = usdSpent(spending);
  // With no price to go by, a night in which every start hangs would have no cap.
  const isBlind = usd === 0 && spending.costs.filter((cost) => cost === null).length > 1;
  if (isBlind && maxCost < Infinity) return "unknown-cost";
  if (usd >= maxCost) return "cost";
  return spending.starts >= maxRuns ? "starts" : null;
}

/** A message that no worker holds. */
export interface Pending {
  readonly isDue: boolean;
  readonly wait: Wait | null;
  /** The task of `wait` as it is now, if it is still open. */
  readonly task: Task | undefined;
}

/** The task moves without another job or a person. */
const isMoving = (task: Task): boolean => isQueued(task) || task.claimedBy !== null;

const hasMoved = (before: Task, now: Task | undefined): boolean =>
  now === undefined || newestTicket(now) !== newestTicket(before) || now.needs !== before.needs ||
  isMoving(before) && !isMoving(now);

/**
 * `stuck` means that only waiting jobs remain, and that nothing can release them.
 * @param queued the ids of all messages
 */
export function outlookOf(
  pending: readonly Pending[],
  queued: ReadonlySet<string>,
  isBusy: boolean,
): "take" | "wait" | "stuck" {
  const free = pending.filter(({ wait, task }) =>
    wait === null || ("job" in wait ? !queued.has(wait.job) : hasMoved(wait.task, task))
  );
  if (free.some(({ isDue }) => isDue)) return "take";
  const mayChange = isBusy || free.length > 0 ||
    pending.some(({ task, wait }) => wait?.until !== undefined || task && isMoving(task));
  return mayChange || pending.length === 0 ? "wait" : "stuck";
}

/** Whether every job has had all its tries with an agent that has never succeeded, or waits for such a job. */
export const isHopeless = (
  { hasEverWorked }: Excuse,
  jobs: readonly { readonly isDeferred: boolean; readonly tries: number }[],
  maxAttempts: number,
): boolean =>
  !hasEverWorked && jobs.every(({ isDeferred, tries }) => isDeferred || tries >= maxAttempts);

/** The faults of the machine or the origin since a job last ended. */
export interface Faults {
  readonly byJob: ReadonlyMap<string, number>;
  readonly deferrals: number;
}

export const NO_FAULTS: Faults = { byJob: new Map(), deferrals: 0 };

/** After this many pauses, the job steps back, because the fault may concern only its own change. */
const MAX_PAUSES = 2;

/** A deferral that follows another also ends the run, if it `mayEnd`. */
export function answerFault(
  before: Faults,
  fault: { readonly job: string; readonly isOutage: boolean; readonly mayEnd: boolean },
): { do: "pause" | "defer" | "end"; faults: Faults } {
  if (fault.isOutage) return { do: "pause", faults: before };
  const count = (before.byJob.get(fault.job) ?? 0) + 1;
  const byJob = new Map(before.byJob).set(fault.job, count);
  if (count <= MAX_PAUSES) return { do: "pause", faults: { ...before, byJob } };
  const deferrals = before.deferrals + 1;
  return { do: deferrals > 1 && fault.mayEnd ? "end" : "defer", faults: { byJob, deferrals } };
}

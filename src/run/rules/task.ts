/** What the rules need to know of a job's task. */

/** A part of `TaskStatusDocument`. The job's own claim is not shown. */
export interface Task {
  readonly number: number;
  readonly state: string;
  readonly needs: "repair" | "requeue" | "parent" | "approval" | "branch" | "person" | null;
  readonly reason: string | null;
  readonly landed: string | null;
  readonly onBranch: boolean | null;
  readonly claimedBy: string | null;
  readonly endedAt: number | null;
  /** Who has cancelled it, and why. */
  readonly ended?: Readonly<{ by: string | null; reason: string | null; cause?: string }> | null;
  readonly tickets: readonly {
    readonly ticket: number;
    readonly candidate: string;
    readonly state: string;
  }[];
}

/** The causes for which `run` cancels a task, each with its reason. The origin stores both. */
export const GIVEN_UP = {
  cancelled: "its job was cancelled",
  pruned: "its job was pruned",
  reworded: "its job's text has changed",
  // These two return with their item. The second was waiting to land, and needs no repair.
  setAside: "its job is ticked, or has left its list",
  unqueued: "its job is ticked, or has left its list, before it could land",
} as const;

/** Null unless `run` has cancelled the task. */
export const whyGivenUp = ({ ended }: Task): keyof typeof GIVEN_UP | null =>
  (Object.keys(GIVEN_UP) as (keyof typeof GIVEN_UP)[]).find((why) => why === ended?.cause) ?? null;

export const isSetAside = (task: Task): boolean =>
  whyGivenUp(task) === "setAside" || whyGivenUp(task) === "unqueued";

export const isOpen = (task: Task): boolean =>
  isQueued(task) || task.needs !== null || task.claimedBy !== null;

export const newestTicket = (task: Task | null): number | null =>
  task?.tickets.at(-1)?.ticket ?? null;

export const hasLanded = ({ state, onBranch }: Task): boolean =>
  (state === "landed" || state === "empty") && onBranch !== false;

export const isQueued = ({ state }: Task): boolean =>
  ["queued", "checking", "passed"].includes(state);

export const isInConflict = ({ tickets }: Task): boolean => tickets.at(-1)?.state === "conflict";

/** Whether a lander may land the task without anybody's help. */
export const landsByItself = (task: Task): boolean =>
  isQueued(task) || ["requeue", "branch", "parent"].includes(task.needs ?? "");

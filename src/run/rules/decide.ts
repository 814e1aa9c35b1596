/**
 * Chooses a job's next step from its task and its record. It does no I/O.
 *
 * The task is read from the origin before every step, so a job may stop anywhere and go on in any process.
 */
import type { TaskStatusDocument } from "../../landing/client/commands/presentation.ts";
import type { JobRecord } from "../worker/records.ts";

export type Step =
  /** Run the agent on the job's text, in a new clone. */
  | "begin"
  /** Run the agent again on the edits that the clone has kept. */
  | "resume"
  | "submit"
  | "wait"
  | "requeue"
  /** Reopen the task, and run the agent on its refusal. */
  | "repair"
  /** Put the job back, because its task waits for something else. */
  | "defer"
  | "acknowledge"
  | "give-up";

export type Task = Pick<
  TaskStatusDocument,
  "state" | "needs" | "landed" | "onBranch" | "claimedBy" | "tickets"
>;

export interface Facts {
  /** Null if the job's key has no task. */
  readonly task: Task | null;
  readonly note: Pick<JobRecord, "stage" | "ticket" | "repairs" | "retriedAt">;
  readonly maxRepairs: number;
}

export const newestTicket = (task: Task | null): number | null =>
  task?.tickets.at(-1)?.ticket ?? null;

export const hasLanded = ({ state, onBranch }: Task): boolean =>
  (state === "landed" || state === "empty") && onBranch !== false;

export const isQueued = ({ state }: Task): boolean =>
  ["queued", "checking", "passed"].includes(state);

/** The tickets outlive a record. A ticket that was only queued again has the commit of the one before. */
export function repairsUsed({ task, note }: Facts): number {
  const blamed = task?.tickets.filter(({ state, ticket }) =>
    ["conflict", "failed", "refused"].includes(state) && ticket >= (note.retriedAt ?? 0)
  );
  return Math.max(note.repairs, new Set(blamed?.map(({ candidate }) => candidate)).size - 1);
}

/** Whether this host's work on the job is newer than every ticket. */
const isCurrent = ({ task, note }: Facts): boolean =>
  note.stage !== "idle" && note.ticket === newestTicket(task);

/** The first row that applies decides. */
const TABLE: readonly (readonly [(facts: Facts & { task: Task }) => boolean, Step])[] = [
  [({ task }) => hasLanded(task) || task.needs === "approval", "acknowledge"],
  [({ task }) => isQueued(task), "wait"],
  // A repair that has begun is finished, even if it was the last one allowed.
  [(facts) => isCurrent(facts) && facts.task.state === "reopened", "repair"],
  [({ task }) => task.claimedBy !== null, "defer"],
  [({ task }) => task.needs === "requeue" || task.needs === "branch", "requeue"],
  [({ task }) => task.needs === "parent", "defer"],
  [(facts) => facts.task.needs === "repair" && isCurrent(facts), "repair"],
  [(facts) => facts.task.needs === "repair" && repairsUsed(facts) < facts.maxRepairs, "repair"],
];

export function decide(facts: Facts): Step {
  const { task, note } = facts;
  if (note.stage === "finished") return "submit";
  if (note.stage === "unfinished" && isCurrent(facts)) return "resume";
  if (task === null) return "begin";
  return TABLE.find(([applies]) => applies({ ...facts, task }))?.[1] ?? "give-up";
}

/** How a job ends, once its delivery has withdrawn its task and looked at its clone. */
import type { Exit } from "./decide.ts";
import type { Ending } from "./events.ts";
import type { Job } from "./fold.ts";
import { CANCELLED, isOfList } from "./letters.ts";
import { hasLanded, type Task } from "./task.ts";
import { endingOfTask } from "./view.ts";

export type Closing = Extract<Exit, { do: "acknowledge" | "give-up" }> | { do: "cancel" };

export interface Remains {
  readonly job: Job;
  /** An earlier submit may have landed before it could be withdrawn. */
  readonly task: Task | null;
  /** Describes what the clone has beyond an acknowledged task. */
  readonly leftOut: readonly string[];
  /** The command that explains that work. */
  readonly command: string | null;
  /** When the run began. */
  readonly since: number;
}

function lackingOf(closing: Closing, { job, leftOut }: Remains): readonly string[] {
  if (closing.do !== "give-up" || job.clone === null) return leftOut;
  const { kind, reason } = closing.ending;
  return [
    kind === "blocked"
      ? `the rest of the job, because ${reason}`
      : "edits that could not be submitted",
  ];
}

export function endingAfter(closing: Closing, remains: Remains): Ending {
  const { task, command, since } = remains;
  // What has landed is not what the list asks for.
  if (closing.do === "give-up" && isOfList(closing.ending.kind)) return closing.ending;
  if (closing.do !== "acknowledge" && (task === null || !hasLanded(task))) {
    if (closing.do === "give-up") return closing.ending;
    return { kind: "removed", reason: CANCELLED, command: null };
  }
  const ending = endingOfTask(task!, since);
  const lacking = lackingOf(closing, remains);
  if (lacking.length === 0) return ending;
  return { ...ending, kind: "incomplete", reason: `its task lacks ${lacking.join(", ")}`, command };
}

/** Whether a delivery gives up the clone of a failed start that has made no edit. A dead letter keeps one clone. */
export function dropsClone({ work, editsFrom, clone, earlier }: Job, exit: Exit): boolean {
  if (work !== "failed" || editsFrom !== null || clone === null) return false;
  return exit.do === "give-up" ? Boolean(earlier?.clone) : exit.do !== "acknowledge";
}

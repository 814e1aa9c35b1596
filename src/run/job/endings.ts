/** The ways in which a delivery closes its job. */
import { spell } from "../../advice/spell.ts";
import { PermanentFailure, withSummary } from "../../queuefs/worker/reason.ts";
import { noteChanges } from "./changes.ts";
import { cleanUp } from "../clone/cleanup.ts";
import { flagsFor, inClone } from "../clone/clones.ts";
import { workBeyondTask } from "../clone/stray-work.ts";
import type { Exit } from "../rules/decide.ts";
import { hasLanded, type Task } from "../rules/task.ts";
import { endingOfTask } from "../rules/view.ts";
import type { Delivery } from "./delivery.ts";
import { withdraw } from "./withdrawal.ts";

async function closeWithTask(delivery: Delivery, task: Task, leftOut: string[]): Promise<void> {
  const { run, record, place, tell } = delivery;
  const ending = endingOfTask(task, run.beganAt);
  await noteChanges(delivery, task);
  if (leftOut.length === 0) {
    await place.note({ type: "closed", ending });
    return tell("end", task.needs ? "it needs approval" : "it has landed");
  }
  const reason = `its task lacks ${leftOut.join(", ")}`;
  const command = spell("wait", flagsFor(record.job.clone!));
  await place.note({ type: "closed", ending: { ...ending, kind: "incomplete", reason, command } });
  tell("end", reason);
}

export async function acknowledge(delivery: Delivery, task: Task): Promise<void> {
  const { clone, work } = delivery.record.job;
  if (clone === null || work === "none" || work === "failed") {
    return await closeWithTask(delivery, task, []);
  }
  const isEdited = await delivery.place.hasEdits();
  const leftOut = inClone(clone, (opened) => workBeyondTask(opened, task, isEdited));
  await closeWithTask(delivery, task, leftOut);
}

export async function closeCancelled({ run, record, place }: Delivery): Promise<void> {
  const task = await withdraw(run.landing, run.source.state, record, "cancelled");
  const ending = task !== null && hasLanded(task)
    ? endingOfTask(task, run.beganAt)
    : { kind: "removed" as const, reason: "it was cancelled", command: null };
  await place.note({ type: "closed", ending });
}

/** Returns the error that makes the dead letter, or null if an earlier submit of the job has landed. */
export async function giveUp(
  delivery: Delivery,
  { ending, publicReason }: Extract<Exit, { do: "give-up" }>,
): Promise<Error | null> {
  const { run, record, place } = delivery;
  const task = await withdraw(run.landing, run.source.state, record, "dead");
  const { clone, round, editsFrom, earlier, work } = record.job;
  if (task !== null && hasLanded(task)) {
    const rest = ending.kind === "blocked"
      ? `the rest of the job, because ${ending.reason}`
      : "edits that could not be submitted";
    await closeWithTask(delivery, task, clone === null ? [] : [rest]);
    return null;
  }
  // A dead letter's repair must not keep others from the task.
  if (task !== null && round !== null) await delivery.renewClaim(0);
  if (work === "failed" && editsFrom === null && earlier?.clone) {
    await place.note({ type: "dropped" });
  }
  await noteChanges(delivery, task);
  await place.note({ type: "closed", ending });
  await cleanUp(run.source);
  const prefix = ending.kind === "exhausted" ? "no attempt is left\ncaused by: " : "";
  const next = ending.command === null ? "" : `\nNext, run: ${ending.command}`;
  const error = new PermanentFailure(prefix + ending.reason + next);
  return publicReason === undefined ? error : withSummary(error, prefix + publicReason);
}

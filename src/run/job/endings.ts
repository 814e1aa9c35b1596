/** The ways in which a delivery closes its job. */
import { spell } from "../../advice/spell.ts";
import { Dismissal, PermanentFailure, withKind, withSummary } from "../../queuefs/worker/reason.ts";
import { noteChanges } from "./changes.ts";
import { cleanUp } from "../clone/cleanup.ts";
import { flagsFor, inClone } from "../clone/clones.ts";
import { workBeyondTask } from "../clone/stray-work.ts";
import { type Closing, endingAfter } from "../rules/ending.ts";
import { asLetterKind, unreadNote } from "../rules/letters.ts";
import { hasLanded, newestTicket, type Task } from "../rules/task.ts";
import { isDeadLetter } from "../rules/view.ts";
import type { Delivery } from "./delivery.ts";
import { noteRefusal } from "./refusal.ts";
import { withdraw } from "../clone/withdrawal.ts";
import { kindToStore } from "../base/letters.ts";

async function leftOutOf({ record, place }: Delivery, task: Task): Promise<string[]> {
  const { clone, work } = record.job;
  if (clone === null || work === "none" || work === "failed") return [];
  const isEdited = await place.hasEdits();
  return inClone(clone, (opened) => workBeyondTask(opened, task, isEdited));
}

/** Returns the error that makes the dead letter, or null if the message is to be acknowledged. */
export async function close(delivery: Delivery, closing: Closing): Promise<Error | null> {
  const { run, record, place, tell } = delivery;
  const task = closing.do === "acknowledge" ? closing.task : await withdraw(
    run.landing,
    run.source.state,
    record,
    closing.do === "cancel" ? "cancelled" : "dead",
  );
  const { job } = record;
  const ending = endingAfter(closing, {
    job,
    task,
    leftOut: closing.do === "acknowledge" ? await leftOutOf(delivery, closing.task) : [],
    command: job.clone && spell("wait", flagsFor(job.clone)),
    since: run.beganAt,
  });
  // A dead letter's repair must not keep others from the task.
  if (isDeadLetter(ending) && task !== null && job.round !== null) await delivery.renewClaim(0);
  if (ending.kind === "failed" && task?.needs === "repair" && job.failure === null) {
    const { result } = await run.landing.use((client) => client.show(newestTicket(task)!));
    await noteRefusal(delivery, result, task);
  }
  if (closing.do !== "cancel") await noteChanges(delivery, task);
  await place.note({ type: "closed", ending });
  if (closing.do === "cancel") return null;
  if (closing.do === "acknowledge" || !isDeadLetter(ending)) {
    const last = record.events.findLast(({ type }) => type === "retried" || type === "started");
    if (delivery.parts.notes !== "" && last?.type !== "started" && hasLanded(task!)) {
      tell("warn", unreadNote(record.id));
    }
    const usual = ending.kind === "approval" ? "it needs approval" : "it has landed";
    tell("end", ["incomplete", "removed"].includes(ending.kind) ? ending.reason! : usual);
    return null;
  }
  await cleanUp(run.source);
  const { publicReason } = closing;
  const prefix = ending.kind === "exhausted" ? "no attempt is left\ncaused by: " : "";
  const next = ending.command === null ? "" : `\nNext, run: ${ending.command}`;
  const kind = asLetterKind(ending.kind);
  const isFailure = ["failed", "blocked", "no-change"].includes(kind);
  const reason = prefix + ending.reason + next;
  const error = withKind(new (isFailure ? PermanentFailure : Dismissal)(reason), {
    kind: kindToStore(reason, kind),
    parent: ending.parent,
    commit: kind === "not-needed" ? job.tip! : undefined,
  });
  return publicReason === undefined ? error : withSummary(error, prefix + publicReason);
}

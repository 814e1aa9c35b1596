/** The loop of one delivery: read the facts, decide, act, and append to the record. */
import type { TaskStatusDocument } from "../../landing/client/commands/presentation.ts";
import { systemClock } from "../../platform/clock.ts";
import { withoutNotes } from "../../queuefs/note.ts";
import { saveText } from "../base/logs.ts";
import { takeHookWarnings } from "../clone/hooks.ts";
import { FROM_LIST } from "../list/enqueue.ts";
import { decide, defer, type Exit, type Facts, giveUp, progressOf } from "../rules/decide.ts";
import { newestTicket } from "../rules/task.ts";
import { excuseFor, limitsOf } from "./limits.ts";
import type { Delivery } from "./delivery.ts";
import { readJob } from "../base/job-text.ts";
import { readDependencies, readParents, retryFollowers } from "./parents.ts";
import { begin, repair, requeue, wait } from "./rounds.ts";
import { recover, start } from "./start.ts";
import { submit } from "./submit.ts";

/** A replica may be behind, and `cancel` records its reason up to this long after it has stopped a ticket. */
const LAG_MS = 2000;

async function noteRetry({ run, record, message, readTask }: Delivery): Promise<void> {
  const { token, manualRetries: retries = 0 } = message;
  const { retry, ending } = record.job;
  // A message without a token may lack the count too.
  if (retries <= (retry?.retries ?? 0) && (token !== undefined || ending === null)) return;
  await retryFollowers(run, record.id);
  const hasNote = withoutNotes(message.text()) !== message.text();
  const ticket = newestTicket(await readTask());
  record.update({}, { type: "retried", retries, ticket, hasNote });
}

async function factsOf(
  { run, record: { id, job }, record, message, landing, show }: Delivery,
  task: TaskStatusDocument | null,
  parents: readonly string[],
): Promise<Facts> {
  const mayBegin = task === null && (job.work === "none" || job.work === "failed");
  return {
    ...{ id, job, task, show, returns: message.attempts, limits: limitsOf(run.options) },
    parents: mayBegin ? await readParents(run, landing, parents) : [],
    excuse: excuseFor(run, record),
    now: Date.now(),
  };
}

/** @throws {PermanentFailure} if the job's text or id cannot be used, and any fault */
export async function deliver(delivery: Delivery): Promise<Exit> {
  const { run, record, place, message, landing, signal, readTask } = delivery;
  // Its owner may have ticked, closed or reworded it.
  if (run.options.list && !run.listed.has(record.id) && message.text().includes(FROM_LIST)) {
    return defer("a list that has it, or a cancel", { job: record.id });
  }
  if (!await place.enter()) return defer("another worker to leave its clone", null);
  await noteRetry(delivery);
  const isNew = !record.job.hasBegun && !run.waiting.isDeferred(record);
  const text = message.text();
  const after = await readDependencies(run, landing, { id: record.id, text, isNew }, signal);
  for (const warning of after.warnings) delivery.tell("warn", warning);
  const { title } = readJob(record.id, text, after.lines);
  if (record.title !== title) record.update({ title });
  saveText(record, text);

  const met = new Map<string, number>();
  for (let task = await readTask();;) {
    const { clone } = record.job;
    for (const warning of clone ? takeHookWarnings(clone) : []) delivery.tell("warn", warning);
    const facts = await factsOf(delivery, task, after.keys);
    const step = decide(facts);
    const times = (met.get(progressOf(facts, step)) ?? 0) + 1;
    met.set(progressOf(facts, step), times);
    if (times === 3) return giveUp("failed", `the step "${step.do}" makes no progress`);
    switch (step.do) {
      case "begin":
        // Nothing else makes a task with this key, so the origin is not read again.
        await begin(delivery);
        continue;
      case "submit":
        task = await submit(delivery, task);
        continue;
      case "recover":
        await recover(place, record);
        break;
      case "start":
        await start(delivery, task, facts);
        break;
      case "yield":
        await place.note({ type: "submitted" });
        break;
      case "repair":
        await repair(delivery, task!, step.inNewClone);
        break;
      case "wait":
        await wait(delivery, step.inNewClone);
        break;
      case "requeue":
        if (await requeue(delivery, task!, step.inNewClone)) break;
        return defer("a repair of the branch", { key: record.id, task: task! });
      default: {
        const lacksReason = step.do === "give-up" && task?.state === "cancelled" && !task.ended?.by;
        if (!lacksReason || times > 1) return step;
        await systemClock.sleep(LAG_MS, signal);
      }
    }
    if (times > 1) await systemClock.sleep(LAG_MS, signal);
    task = await readTask();
  }
}

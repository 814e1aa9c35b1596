/** Closes the records of jobs that have ended on another host, or were cancelled while no worker held them. */
import fs from "node:fs";
import { join } from "node:path";
import { REASONS } from "../../landing/queue/chain/reasons.ts";
import { quietly } from "../../platform/quietly.ts";
import { failureReason } from "../../queuefs/worker/reason.ts";
import { endProcesses } from "../clone/processes.ts";
import { inClone, isFree } from "../clone/clones.ts";
import { endOfCrash } from "../clone/edits.ts";
import { hasBeenAt } from "../clone/stray-work.ts";
import { forgetSubmissions } from "../clone/workplace.ts";
import { ownTask } from "../base/ownership.ts";
import { withdraw } from "../clone/withdrawal.ts";
import type { NewEvent } from "../rules/events.ts";
import { landsByItself, type Task } from "../rules/task.ts";
import { endingOf, type Letter } from "../rules/view.ts";
import { listJobs } from "../show/listing.ts";
import { amend, isUnanswered, type JobRecord, recordsOfQueues } from "../base/records.ts";
import type { Run } from "../base/run.ts";

/** Returns the job's own task. A ticket that somebody else has made or approved since is theirs to decide. */
async function abandon({ landing, source }: Run, record: JobRecord): Promise<Task | null> {
  const { clone } = record.job;
  if (clone !== null) await endProcesses(clone).then(() => forgetSubmissions(source.state, clone));
  const task = record.directory === source.directory ? await ownTask(landing, record) : null;
  if (task === null) return null;
  const isLeftOver = clone !== null && fs.existsSync(join(clone, ".git")) && landsByItself(task) &&
    !task.tickets.some(({ reason }) => reason === REASONS.approval) &&
    inClone(clone, (opened) => hasBeenAt(opened, [task.tickets.at(-1)!.candidate]));
  return isLeftOver ? await withdraw(landing, source.state, record, "cancelled") : task;
}

async function close(run: Run, record: JobRecord, place: Letter | "gone"): Promise<void> {
  const { job } = record;
  const task = await abandon(run, record);
  const events: NewEvent[] = [];
  if (job.work === "running") events.push(endOfCrash(job));
  if (task !== null) events.push({ type: "adopted", task: task.number });
  amend(record, [...events, { type: "closed", ending: endingOf(job, place, task, run.beganAt) }]);
}

export async function closeVanished(run: Run): Promise<void> {
  const isOpen = ({ job: { ending, clone } }: JobRecord): boolean =>
    !ending && (!clone || isFree(clone));
  // Only a run on a task's own branch can tell what has become of it.
  const isKnown = ({ directory, job }: JobRecord): boolean =>
    directory === run.source.directory || job.task === null;
  const records = recordsOfQueues(run.source.state, run.backend, run.queues)
    .filter((record) => isOpen(record) && isKnown(record) || isUnanswered(record));
  if (records.length === 0) return;
  for (const { record, place } of await listJobs(run, records)) {
    if (record === undefined || place !== "gone" && typeof place === "string") continue;
    if (record.job.ending === null) {
      await close(run, record, place).catch((error) => {
        const text = `it has left its queue, but may still land: ${failureReason(error)}`;
        run.options.onProgress?.({ kind: "warn", id: record.id, text });
      });
    } else if (place === "gone") quietly(() => amend(record, [{ type: "answered" }]));
  }
}

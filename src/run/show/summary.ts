/** Says what has become of each job of a run, and of each job that ended badly in a run that reported nothing. */
import { spell } from "../../advice/spell.ts";
import type { TaskStatusDocument } from "../../landing/client/commands/presentation.ts";
import { quietly } from "../../platform/quietly.ts";
import type { DeadLetter } from "../../queuefs/contract.ts";
import { hasLanded } from "../rules/decide.ts";
import { isOwnTask, taskOrNull } from "../job/ownership.ts";
import type { JobRecord } from "../worker/records.ts";
import { reportOf } from "./report.ts";
import { labelOf, type Run, type SeenJob } from "../worker/run.ts";
import type { Fate, JobReport, RunDocument } from "./schema.ts";

export const fate = (outcome: Fate["outcome"], more: Partial<Fate> = {}): Fate => ({
  outcome,
  ...{ task: null, landedAt: null, reason: null, command: null, blocked: null },
  ...more,
});

export const isGood = ({ outcome }: Fate): boolean =>
  outcome === "landed" || outcome === "landed-earlier";

/** The fate of a job that has left its queue, and is no dead letter. */
export function fateOfTask(task: TaskStatusDocument | null, beganAt: number): Fate {
  if (task === null) return fate("removed", { reason: "it left the queue without a task" });
  const { number, ticket, endedAt, needs, reason } = task;
  if (!hasLanded(task)) {
    const outcome = needs === "approval" ? "approval" : "removed";
    return fate(outcome, { task: number, reason, command: spell("show", ticket) });
  }
  const isEarlier = endedAt !== null && endedAt < beganAt;
  return fate(isEarlier ? "landed-earlier" : "landed", { task: number, landedAt: endedAt });
}

/** The fate of a job whose end no worker of this host has seen. */
export async function fateElsewhere(
  run: Run,
  job: SeenJob & Partial<Pick<JobRecord, "task" | "hasBegun">>,
  letter: DeadLetter | undefined,
): Promise<Fate> {
  if (letter !== undefined) return fate("dead-letter", { reason: letter.reason });
  const task = await taskOrNull(run.use, job.id);
  if (task === null) return fateOfTask(null, run.beganAt);
  // Without a token, the worker that has acknowledged the job was the only one that could tell.
  const isNew = task.updatedAt >= run.beganAt;
  const isOwn = job.token === undefined
    ? isNew
    : await isOwnTask(run.cache, task, { task: null, hasBegun: isNew, ...job, token: job.token });
  return fateOfTask(isOwn ? task : null, run.beganAt);
}

export const recordsOf = ({ records, queues }: Pick<Run, "records" | "queues">): JobRecord[] =>
  records.list().flatMap((one) =>
    one?.backend === records.backend && queues.includes(one.queue) ? one : []
  );

export const lettersOf = async ({ backend, queues }: Run): Promise<DeadLetter[]> =>
  (await Promise.all(queues.map((queue) => backend.failed.list(queue)))).flat();

export async function summarize(run: Run): Promise<RunDocument> {
  const { beganAt, seen, options } = run;
  const waiting = await run.deferrals.messages();
  const letters = await lettersOf(run);
  // Without a token, the newest record of an id is the likeliest.
  const records = recordsOf(run).sort((a, b) => b.startedAt - a.startedAt);
  /** Whether the message or dead letter is that of the job. Without a token, only the id can tell. */
  const isOf = (job: SeenJob) => (one: Omit<SeenJob, "reason">): boolean =>
    labelOf(one) === labelOf(job) && (!one.token || !job.token || one.token === job.token);
  const reports: (JobReport & Pick<SeenJob, "token">)[] = [];
  function add(job: SeenJob & { state?: string }, fate: Fate, record: JobRecord | undefined): void {
    const known = record && { record, directory: run.source.directory };
    const report = reportOf(job, fate, known, letters.findLast(isOf(job)));
    reports.push({ ...report, token: job.token });
  }

  for (const job of waiting) {
    if (reports.some(isOf(job))) continue;
    const reason = seen.get(labelOf(job))?.reason ?? null;
    add(job, fate("unfinished", { reason }), records.find(isOf(job)));
  }
  const due = records.filter((record) => {
    const { ending } = record;
    if (ending === null || waiting.some(isOf(record))) return false;
    const isOfThisRun = ending.at >= beganAt && seen.has(labelOf(record));
    // A job that was taken out of its queue before this run began is none of its jobs, even if its id is.
    if (ending.fate.outcome === "removed") {
      return isOfThisRun && isOf(record)(seen.get(labelOf(record))!);
    }
    return isOfThisRun || !ending.isReported && !isGood(ending.fate);
  }).sort((a, b) => a.ending!.at - b.ending!.at);
  for (const record of due) {
    const { fate: recorded } = record.ending!;
    // A person may have approved the task since, or another host may have retried the job.
    const isOutdated = recorded.outcome === "approval" ||
      recorded.outcome === "dead-letter" && !letters.some(isOf(record));
    const now = isOutdated ? await fateElsewhere(run, record, undefined) : recorded;
    add(
      record,
      now.outcome === "removed" && recorded.outcome !== "approval" ? recorded : now,
      record,
    );
  }
  for (const job of [...seen.values(), ...options.failOnDeadLetters ? letters : []]) {
    if (reports.some(isOf(job))) continue;
    const letter = letters.findLast((one) =>
      isOf(job)(one) && (one === job || one.token || (one.failedAt ?? Infinity) >= beganAt)
    );
    add(job, await fateElsewhere(run, job, letter), records.find(isOf(job)));
  }

  const order = [...seen.keys()];
  const jobs = reports.map(({ token: _token, ...report }) => report)
    .sort((a, b) => order.indexOf(labelOf(a)) - order.indexOf(labelOf(b)));
  const document: RunDocument = { schema: "agentq.run/1", ok: jobs.every(isGood), jobs };
  await options.onResult?.(document);
  for (const record of records) {
    const { ending, clone } = record;
    if (ending === null || ending.isReported || waiting.some(isOf(record))) continue;
    if (!due.includes(record)) {
      if (ending.fate.outcome !== "removed") continue;
      const kept = clone === null ? "" : `. Its clone is ${clone}`;
      const text = `job ${record.id} was removed from ${record.queue}${kept}`;
      options.onProgress?.({ kind: "warn", id: record.id, text });
    }
    const reported = { ...record, ending: { ...ending, isReported: true } };
    quietly(() => run.records.replace(record, reported));
  }
  return document;
}

/** `run --status`: a table of the jobs, or all that is known about one. */
import { formatUsd } from "../../src/platform/format.ts";
import { groupBy } from "../../src/platform/group-by.ts";
import type { JobReport } from "../../src/run/mod.ts";
import { STATE_WORDS } from "../../src/run/rules/view.ts";
import { shortReason } from "../commands/queue/common.ts";
import { escapeLine } from "./escape.ts";
import { describeCounts, namerOf } from "./run.ts";
import { fittedTable, shortAge } from "./table.ts";

const HEADING = [
  "JOB",
  "STATE",
  "AGE",
  "STARTS",
  "TASK",
  "NEW FILES",
  "COST",
  "TITLE",
  "LAST WORDS",
];

/** The time since the job ended, or else since it began. */
const ageOf = ({ startedAt, endedAt }: JobReport, now: number): string =>
  shortAge(endedAt ?? startedAt, now);

export function describeJobs(jobs: readonly JobReport[], now: number, columns: number): string {
  if (jobs.length === 0) return "There are no jobs.";
  const nameOf = namerOf(jobs);
  const rows = jobs.map((job) => [
    nameOf(job),
    STATE_WORDS[job.state],
    ageOf(job, now),
    ...[job.runs, job.task ?? "-", job.newFiles.length].map(String),
    job.costUsd === null ? "-" : formatUsd(job.costUsd),
    job.title ?? "",
    (job.blocked ?? job.lastWords?.split("\n").at(-1) ?? "").replace(/\s+/g, " "),
  ]);
  const explained = jobs.filter(({ reason, blocked }) => reason !== null && blocked === null);
  const reasons = [...groupBy(explained, ({ reason }) => reason!)]
    .map(([reason, some]) => escapeLine(`${some.map(nameOf).join(", ")}: ${shortReason(reason)}`));
  return [
    ...fittedTable([HEADING, ...rows], columns, {
      name: HEADING.length - 2,
      title: HEADING.length - 1,
    }),
    "",
    ...reasons,
    `${describeCounts(jobs)}. Add a job's id to see its files, clone, log and next step.`,
  ].join("\n");
}

export function describeOneJob(job: JobReport, now: number): string {
  const { id, queue, task, runs, newFiles, startedAt, endedAt } = job;
  const since = (time: number | null): string | null =>
    time === null ? null : `${shortAge(time, now)} ago`;
  const fields = {
    "Title": job.title,
    "Reason": job.reason,
    "Started": since(startedAt),
    "Ended": since(endedAt),
    "Starts": String(runs),
    "Task": task === null ? null : String(task),
    "Cost": job.costUsd === null ? null : formatUsd(job.costUsd),
    "Denied": job.deniedTools.map(escapeLine).join("\n"),
    "Now": job.activity,
    "New files": newFiles.map(escapeLine).join("\n"),
    "Last words": job.lastWords,
    "Clone": job.clone,
    "Log": job.log,
    "Next": job.command,
  };
  // Further lines are indented, so that an agent's words cannot pass for a field.
  const lines = Object.entries(fields).flatMap(([name, value]) =>
    (value ? value.split(/\r?\n/) : [])
      .map((line, index) => `  ${(index === 0 ? `${name}:` : "").padEnd(12)}${line}`)
  );
  return [`${id} in ${queue}: ${STATE_WORDS[job.state]}`, ...lines].map(escapeLine).join("\n");
}

/** `run --status`: a table of the jobs, or all that is known about one. */
import { formatUsd } from "../../src/platform/format.ts";
import { groupBy } from "../../src/platform/group-by.ts";
import type { JobReport } from "../../src/run/mod.ts";
import { STATE_WORDS } from "../../src/run/rules/state-words.ts";
import type { Action } from "../../src/run/show/actions.ts";
import { byUrgency } from "../../src/run/rules/marks.ts";
import { shortReason } from "../commands/queue/common.ts";
import { escapeLine } from "./escape.ts";
import { describeCounts, describeMark, describeMarks, namerOf } from "./run.ts";
import { fittedTable, shortAge } from "./table.ts";

const HEADING = ["JOB", "STATE", "AGE", "STARTS", "FILES", "LINES", "COST", "TITLE", "LAST WORDS"];

const linesOf = ({ added, removed }: { added: number; removed: number }): string =>
  `+${added} -${removed}`;

export function describeJobs(all: readonly JobReport[], now: number, columns: number): string {
  if (all.length === 0) return "There are no jobs.";
  const jobs = all.toSorted(byUrgency);
  const nameOf = namerOf(jobs);
  const rows = jobs.map((job) => [
    nameOf(job),
    STATE_WORDS[job.state],
    shortAge(job.endedAt ?? job.startedAt, now),
    String(job.runs),
    String(job.changes?.fileCount ?? "-"),
    job.changes ? linesOf(job.changes) : "-",
    job.costUsd === null ? "-" : formatUsd(job.costUsd),
    job.title ?? "",
    (job.blocked ?? job.lastWords?.split("\n").at(-1) ?? "").replace(/\s+/g, " "),
  ]);
  const explained = jobs.filter(({ reason, blocked }) => reason !== null && blocked === null);
  const reasons = [...groupBy(explained, ({ reason }) => reason!)]
    .map(([reason, some]) => escapeLine(`${some.map(nameOf).join(", ")}: ${shortReason(reason)}`));
  return [
    // An id is never cut, because other commands need it.
    ...fittedTable([HEADING, ...rows], columns, {
      name: HEADING.length - 1,
      title: HEADING.length - 2,
    }),
    "",
    ...reasons,
    ...describeMarks(jobs).map(escapeLine),
    `${describeCounts(jobs)}. Add a job's id to see its summary, files, log and next step.`,
  ].join("\n");
}

function describeFiles({ changes, newFiles }: JobReport): string[] {
  if (changes === null) return newFiles.map((path) => `added ${path}`);
  const more = changes.fileCount - changes.files.length;
  return [
    ...changes.files.map((file) =>
      `${file.status} ${file.path} (${file.binary ? "binary" : linesOf(file)})`
    ),
    ...more > 0 ? [`and ${more} more`] : [],
  ];
}

export function describeOneJob(job: JobReport, actions: readonly Action[], now: number): string {
  const { id, queue, runs, startedAt, endedAt } = job;
  const since = (time: number | null): string | null =>
    time === null ? null : `${shortAge(time, now)} ago`;
  const list = (items: readonly string[]): string => items.map(escapeLine).join("\n");
  const fields = {
    "Title": job.title,
    "Reason": job.reason,
    "Look at": list(job.marks.map((mark) => describeMark(mark, Infinity))),
    "Now": job.activity,
    "Started": since(startedAt),
    "Ended": since(endedAt),
    "Starts": String(runs),
    "Cost": job.costUsd === null ? null : formatUsd(job.costUsd),
    "Files": list(describeFiles(job)),
    "Summary": job.summary,
    "Clone": job.clone,
    "Log": job.log,
  };
  // Further lines are indented, so that an agent's words cannot pass for a field.
  const lines = Object.entries(fields).flatMap(([name, value]) =>
    (value ? value.split(/\r?\n/) : [])
      .map((line, index) => `  ${(index === 0 ? `${name}:` : "").padEnd(10)}${line}`)
  );
  const next = actions.map(({ words, command }) => `  ${words}: ${command}`);
  return [`${id} in ${queue}: ${STATE_WORDS[job.state]}`, ...lines, ...next].map(escapeLine).join(
    "\n",
  );
}

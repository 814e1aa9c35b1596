/** `run --status ID`: all that is known about one job. */
import { formatUsd } from "../../src/platform/format.ts";
import type { JobReport } from "../../src/run/mod.ts";
import { STATE_WORDS } from "../../src/run/rules/state-words.ts";
import type { Action } from "../../src/run/show/actions.ts";
import { escapeLine } from "./escape.ts";
import { describeMark, linesChanged, titleOf } from "./run-lines.ts";
import { shortAge } from "./table.ts";

function describeFiles({ changes, newFiles }: JobReport): string[] {
  if (changes === null) return newFiles.map((path) => `added ${path}`);
  const more = changes.fileCount - changes.files.length;
  return [
    ...changes.files.map((file) =>
      `${file.status} ${file.path} (${file.binary ? "binary" : linesChanged(file)})`
    ),
    ...more > 0 ? [`and ${more} more`] : [],
  ];
}

export function describeOneJob(job: JobReport, actions: readonly Action[], now: number): string {
  const { runs, startedAt, endedAt } = job;
  const since = (time: number | null): string | null =>
    time === null ? null : `${shortAge(time, now)} ago`;
  const list = (items: readonly string[]): string => items.map(escapeLine).join("\n");
  const fields = {
    "Queue": job.queue,
    "Reason": job.reason,
    "Failure": job.failure,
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
  return [`${STATE_WORDS[job.state]}: ${titleOf(job)}`, ...lines, ...next].map(escapeLine).join(
    "\n",
  );
}

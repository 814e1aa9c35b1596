/** The jobs of `agentq run` in `status` and on the report's page. The layer above supplies them. */
import { counted } from "../../platform/format.ts";
import { formatTime, type Markup, markup } from "./html.ts";

export interface JobRow {
  readonly id: string;
  readonly queue: string;
  readonly title: string | null;
  /** One of the eight states, in words. */
  readonly state: string;
  /** It is a dead letter that nobody has retried or pruned. */
  readonly hasFailed: boolean;
  /** It waits for another try, because its agent has failed, as at a usage limit. */
  readonly isHeldUp: boolean;
  readonly task: number | null;
  readonly startedAt: number;
  readonly runs: number;
  readonly reason: string | null;
  readonly newFiles: readonly string[];
  readonly lastWords: string | null;
  readonly log: string | null;
  /** It shows the job, with its next step. */
  readonly command: string;
}

const MAX_ROWS = 200;

function jobRow(job: JobRow): Markup {
  const { id, queue, state, hasFailed, startedAt, runs, newFiles } = job;
  const colour = hasFailed ? "refused" : state === "landed" ? "landed" : "running";
  const cells = [
    job.title ?? "",
    `${formatTime(startedAt)} · ${counted(runs, "run")}`,
    job.reason ?? job.lastWords?.split("\n").at(-1) ?? "",
  ].map((text) => markup`<span>${text}</span>`);
  const details = [
    job.reason !== null && markup`<pre>${job.reason}</pre>`,
    newFiles.length > 0 && markup`<p>New files: ${newFiles.join(", ")}</p>`,
    job.lastWords !== null && markup`<p>Last words:</p><pre>${job.lastWords}</pre>`,
    job.log !== null && markup`<p>Log: <code>${job.log}</code></p>`,
    markup`<p><code>${job.command}</code></p>`,
  ];
  return markup`<details class="ticket"><summary class="row job"><span>${id} <span class="dim">${queue}</span></span><span class="result ${colour}">${state}</span>${cells}</summary>${details}</details>`;
}

/** @param jobs newest first */
export function jobsSection(jobs: readonly JobRow[]): Markup | null {
  if (jobs.length === 0) return null;
  const landed = jobs.filter(({ state }) => state === "landed").length;
  const rows = jobs.toSorted((a, b) => Number(b.hasFailed) - Number(a.hasFailed))
    .slice(0, MAX_ROWS).map(jobRow);
  const more = jobs.length > MAX_ROWS &&
    markup`<p class="dim">${jobs.length - MAX_ROWS} older jobs are not shown.</p>`;
  return markup`<section id="jobs" class="section"><h2>Jobs on this machine: ${landed} of ${jobs.length} landed</h2>${rows}${more}</section>`;
}

export function failedJobsSection(jobs: readonly JobRow[]): Markup | null {
  const { length } = jobs.filter(({ hasFailed }) => hasFailed);
  if (length === 0) return null;
  return markup`<section id="failed-jobs" class="section"><h2><a href="#jobs">Failed jobs: ${length}</a></h2></section>`;
}

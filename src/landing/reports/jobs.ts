/** The jobs of `agentq run` in `status` and on the report's page. The layer above supplies them. */
import { counted } from "../../platform/format.ts";
import type { DiffDocument } from "../clone/working-copy/schemas.ts";
import { formatTime, type Markup, markup } from "./html.ts";

export interface JobRow {
  readonly id: string;
  readonly queue: string;
  readonly title: string | null;
  /** waiting, working, landing, landed, no change, needs a person, failed or removed. */
  readonly state: string;
  /** It is a dead letter that nobody has retried or pruned. */
  readonly hasFailed: boolean;
  /** It waits for another try, because its agent has failed, as at a usage limit. */
  readonly isHeldUp: boolean;
  /** It belongs to the latest night. */
  readonly isRecent: boolean;
  readonly task: number | null;
  readonly startedAt: number | null;
  readonly endedAt: number | null;
  /** How often its agent has started. */
  readonly runs: number;
  readonly costUsd: number | null;
  readonly reason: string | null;
  /** What a running agent is doing. */
  readonly activity: string | null;
  /** The agent's own words. */
  readonly summary: string | null;
  /** What deserves a look, such as `deleted` and the paths. */
  readonly marks: readonly { readonly words: string; readonly items: readonly string[] }[];
  /** Null if they are not known. The totals include the files beyond the list's limit. */
  readonly changes: {
    readonly fileCount: number;
    readonly added: number;
    readonly removed: number;
    readonly files: DiffDocument["files"];
  } | null;
  /** Reads the redacted, unified diff. It lacks the files whose change is too large to keep. */
  readDiff(): string | null;
  readonly log: string | null;
  /** What its owner can do, such as `Undo it`. */
  readonly actions: readonly { readonly words: string; readonly command: string }[];
  /** It shows the job, with its next step. */
  readonly command: string;
}

export interface Jobs {
  /** Those that need a person come first, then those with marks, and then the others in the order of their starts. */
  readonly rows: readonly JobRow[];
  /** For each queue on which a worker of this machine is busy, how many jobs of the night are in each state. */
  readonly nights: { queue: string; counts: Record<string, number> }[];
}

const MAX_ROWS = 200;

function jobRow(job: JobRow): Markup {
  const { id, queue, state, hasFailed, startedAt, runs } = job;
  const colour = hasFailed ? "refused" : state === "landed" ? "landed" : "running";
  const cells = [
    job.title ?? "",
    `${formatTime(startedAt ?? 0)} · ${counted(runs, "run")}`,
    job.reason ?? job.summary?.split("\n").at(-1) ?? "",
  ].map((text) => markup`<span>${text}</span>`);
  const details = [
    job.reason !== null && markup`<pre>${job.reason}</pre>`,
    job.summary !== null && markup`<p>Last words:</p><pre>${job.summary}</pre>`,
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

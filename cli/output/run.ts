/** The summary of `run`. */
import { formatDate, formatUsd } from "../../src/platform/format.ts";
import { groupBy } from "../../src/platform/group-by.ts";
import type { JobReport } from "../../src/run/mod.ts";
import { describeStates, STATE_WORDS } from "../../src/run/rules/state-words.ts";
import { type Mark, MARK_WORDS } from "../../src/run/rules/marks.ts";
import { shortReason } from "../commands/queue/common.ts";
import { escapeLine } from "./escape.ts";

function describeJob(job: JobReport, name: string): string[] {
  const { state, outcome, title, landedAt, reason, command, clone } = job;
  const detail = outcome === "landed-earlier"
    ? `before this run, on ${formatDate(landedAt!)}`
    : reason && shortReason(reason);
  return [
    `${name} ${STATE_WORDS[state]}${detail ? `: ${detail}` : ""}`,
    ...title === null ? [] : [`  Its title is: ${title}`],
    ...clone === null || command?.includes(clone) ? [] : [`  Its clone is ${clone}`],
    ...command === null ? [] : [`  ${command}`],
  ];
}

/** Names a job by its id, and by its queue too if another queue has that id. */
export function namerOf(jobs: readonly JobReport[]): (job: JobReport) => string {
  const byId = groupBy(jobs, ({ id }) => id);
  return ({ id, queue }) =>
    byId.get(id)!.some((other) => other.queue !== queue) ? `${id} in ${queue}` : id;
}

export function describeCounts(jobs: readonly JobReport[]): string {
  const counts = [...groupBy(jobs, ({ state }) => state)].map((
    [state, { length }],
  ) => [state, length]);
  const costs = jobs.flatMap(({ costUsd }) => costUsd ?? []);
  const cost = costs.length > 0 ? `, for ${formatUsd(costs.reduce((a, b) => a + b))}` : "";
  return describeStates(Object.fromEntries(counts)) + cost;
}

const MAX_MARKED = 10;

export function describeMark({ kind, items }: Mark, limit: number = MAX_MARKED): string {
  const more = items.length > limit ? `, and ${items.length - limit} more` : "";
  return `${MARK_WORDS[kind]}: ${items.slice(0, limit).join(", ")}${more}`;
}

/** The marks of the jobs that have reached the branch, or still may. */
export function describeMarks(jobs: readonly JobReport[]): string[] {
  const nameOf = namerOf(jobs);
  const lines = jobs.filter(({ state }) => state !== "removed")
    .flatMap((job) => job.marks.map((mark) => `  ${nameOf(job)}: ${describeMark(mark)}`));
  return lines.length === 0 ? [] : ["Worth a look:", ...lines];
}

/** @param namesEarlier is false if the jobs that landed earlier were named when they were skipped */
export function describeRun(all: readonly JobReport[], namesEarlier: boolean): string {
  const jobs = all.filter(({ isSetAside }) => !isSetAside);
  const nameOf = namerOf(jobs);
  const lines = jobs.filter(({ state, outcome }) =>
    state !== "landed" || namesEarlier && outcome !== "landed"
  )
    .flatMap((job) => describeJob(job, nameOf(job)));
  const marks = describeMarks(jobs.filter(({ outcome }) => outcome !== "landed-earlier"));
  return [...lines, ...marks, describeCounts(jobs)].map(escapeLine).join("\n");
}

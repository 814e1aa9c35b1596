/** The summary of `run`. */
import { counted, formatDate, formatUsd } from "../../src/platform/format.ts";
import { groupBy } from "../../src/platform/group-by.ts";
import type { JobReport } from "../../src/run/mod.ts";
import { STATE_WORDS } from "../../src/run/rules/view.ts";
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
  const others = jobs.filter(({ state }) => state !== "landed");
  const counts = [...groupBy(others, ({ state }) => state)].map(([state, { length }]) => {
    const words = state === "needs-person" && length > 1 ? "need a person" : STATE_WORDS[state];
    return `, ${length} ${state === "no-change" ? `with ${words}` : words}`;
  });
  const costs = jobs.flatMap(({ costUsd }) => costUsd ?? []);
  const cost = costs.length > 0 ? `, for ${formatUsd(costs.reduce((a, b) => a + b))}` : "";
  const landed = `${jobs.length - others.length} of ${counted(jobs.length, "job")} landed`;
  return landed + counts.join("") + cost;
}

/** @param namesEarlier is false if the jobs that landed earlier were named when they were skipped */
export function describeRun(jobs: readonly JobReport[], namesEarlier: boolean): string {
  const nameOf = namerOf(jobs);
  const lines = jobs.filter(({ state, outcome }) =>
    state !== "landed" || namesEarlier && outcome !== "landed"
  )
    .flatMap((job) => describeJob(job, nameOf(job)));
  return [...lines.map(escapeLine), describeCounts(jobs)].join("\n");
}

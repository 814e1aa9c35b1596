/** The summary of `run`. */
import { counted } from "../../src/platform/format.ts";
import { groupBy } from "../../src/platform/group-by.ts";
import type { JobReport } from "../../src/run/mod.ts";
import { OUTCOME_WORDS } from "../../src/run/show/report.ts";
import { shortReason } from "../commands/queue/common.ts";
import { escapeLine } from "./escape.ts";

function describeJob(job: JobReport, name: string): string[] {
  const { outcome, task, landedAt, reason, command, clone } = job;
  const detail = outcome === "landed-earlier"
    ? `task ${task}, on ${new Date(landedAt!).toISOString().slice(0, 16).replace("T", " at ")} UTC`
    : reason && shortReason(reason);
  return [
    `${name} ${OUTCOME_WORDS[outcome]}${detail ? `: ${detail}` : ""}`,
    ...clone === null || command?.includes(clone) ? [] : [`  Its clone is ${clone}`],
    ...command === null ? [] : [`  ${command}`],
  ];
}

/** Names a job by its id, and by its queue too if another queue has that id. */
export const namerOf = (jobs: readonly JobReport[]) => ({ id, queue }: JobReport): string =>
  jobs.some((other) => other.id === id && other.queue !== queue) ? `${id} in ${queue}` : id;

export function describeCounts(jobs: readonly JobReport[]): string {
  const others = jobs.filter(({ outcome }) => outcome !== "landed");
  const counts = [...groupBy(others, ({ outcome }) => outcome)]
    .map(([outcome, { length }]) => `, ${length} ${OUTCOME_WORDS[outcome]}`);
  return `${jobs.length - others.length} of ${counted(jobs.length, "job")} landed${
    counts.join("")
  }`;
}

export function describeRun(jobs: readonly JobReport[]): string {
  const nameOf = namerOf(jobs);
  const lines = jobs.filter(({ outcome }) => outcome !== "landed")
    .flatMap((job) => describeJob(job, nameOf(job)));
  return [...lines.map(escapeLine), describeCounts(jobs)].join("\n");
}

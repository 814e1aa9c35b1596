/** The summary of `run`. */
import { counted } from "../../src/platform/format.ts";
import { groupBy } from "../../src/platform/group-by.ts";
import type { JobReport } from "../../src/run/mod.ts";
import { STATE_WORDS } from "../../src/run/rules/view.ts";
import { shortReason } from "../commands/queue/common.ts";
import { escapeLine } from "./escape.ts";

export const formatDate = (time: number): string =>
  `${new Date(time).toISOString().slice(0, 16).replace("T", " at ")} UTC`;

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

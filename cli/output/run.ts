/** The summary of `run`. */
import { counted } from "../../src/platform/format.ts";
import { groupBy } from "../../src/platform/group-by.ts";
import type { JobReport } from "../../src/run/mod.ts";
import { shortReason } from "../commands/queue/common.ts";
import { escapeLine } from "./escape.ts";

const WORDS: Readonly<Record<JobReport["outcome"], string>> = {
  "landed": "landed",
  "landed-earlier": "landed earlier",
  "approval": "awaiting approval",
  "incomplete": "incomplete",
  "dead-letter": "failed",
  "unfinished": "unfinished",
  "removed": "removed",
};

function describeJob(job: JobReport, name: string): string[] {
  const { outcome, task, landedAt, reason, command, clone } = job;
  const detail = outcome === "landed-earlier"
    ? `task ${task}, on ${new Date(landedAt!).toISOString().slice(0, 16).replace("T", " at ")} UTC`
    : reason && shortReason(reason);
  return [
    `${name} ${WORDS[outcome]}${detail ? `: ${detail}` : ""}`,
    ...clone === null || command?.includes(clone) ? [] : [`  Its clone is ${clone}`],
    ...command === null ? [] : [`  ${command}`],
  ];
}

export function describeRun(jobs: readonly JobReport[]): string {
  const others = jobs.filter(({ outcome }) => outcome !== "landed");
  const counts = [...groupBy(others, ({ outcome }) => outcome)]
    .map(([outcome, { length }]) => `, ${length} ${WORDS[outcome]}`);
  const nameOf = ({ id, queue }: JobReport): string =>
    jobs.some((other) => other.id === id && other.queue !== queue) ? `${id} in ${queue}` : id;
  return [
    ...others.flatMap((job) => describeJob(job, nameOf(job))).map((line) => escapeLine(line)),
    `${jobs.length - others.length} of ${counted(jobs.length, "job")} landed${counts.join("")}`,
  ].join("\n");
}

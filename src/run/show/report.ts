/** Builds a job's entry in the document of `run`. */
import fs from "node:fs";
import type { DeadLetter } from "../../queuefs/contract.ts";
import { isFree } from "../clone/clones.ts";
import { lastWordsIn, logPathOf } from "../agent/logs.ts";
import type { JobRecord } from "../worker/records.ts";
import type { Fate, JobReport } from "./schema.ts";

export interface KnownJob {
  readonly record: JobRecord;
  /** The directory of the jobs for its origin and branch. */
  readonly directory: string;
}

export const OUTCOME_WORDS: Readonly<Record<JobReport["outcome"], string>> = {
  "landed": "landed",
  "landed-earlier": "landed earlier",
  "approval": "awaiting approval",
  "incomplete": "incomplete",
  "dead-letter": "failed",
  "unfinished": "unfinished",
  "removed": "removed",
};

/** The job's stage or outcome, for a person. */
export const stateOf = ({ stage, blocked, outcome }: JobReport): string =>
  stage ?? (blocked === null ? OUTCOME_WORDS[outcome] : "blocked");

function stageOf(state: string | undefined, record: JobRecord | undefined): JobReport["stage"] {
  if (state !== "processing") return "waiting";
  if (!record?.lease) return "elsewhere";
  if (record.clone === null || record.isSpoiled) return "preparing";
  if (isFree(record.clone)) return "interrupted";
  if (record.stage === "running" || record.stage === "unfinished") {
    return record.briefing === "" ? "working" : "repairing";
  }
  return record.stage === "finished" || record.task !== null ? "landing" : "preparing";
}

/** @param state that of the job's message, if it is still in its queue */
export function reportOf(
  { id, queue, state }: { readonly id: string; readonly queue: string; readonly state?: string },
  fate: Fate,
  known: KnownJob | undefined,
  letter: DeadLetter | undefined,
): JobReport {
  const record = known?.record;
  const log = known && logPathOf(known.directory, known.record);
  const isOpen = fate.outcome === "unfinished";
  return {
    ...{ id, queue, ...fate },
    title: record?.title ?? null,
    task: fate.task ?? (isOpen ? record?.task : null) ?? null,
    clone: record?.clone ?? record?.earlier ?? null,
    failed: letter?.failedId ?? null,
    stage: isOpen ? stageOf(state, record) : null,
    startedAt: record?.startedAt ?? null,
    endedAt: isOpen ? null : record?.ending?.at ?? letter?.failedAt ?? null,
    runs: record?.runs ?? 0,
    newFiles: record?.newFiles ?? [],
    lastWords: log === undefined ? null : lastWordsIn(log),
    log: log !== undefined && fs.existsSync(log) ? log : null,
  };
}

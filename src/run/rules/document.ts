/** The `--json` document of `run`. */
import * as z from "zod/mini";
import { changesSchema } from "./events.ts";
import { type State, STATE_WORDS } from "./state-words.ts";
import { STAGES } from "./view.ts";
import { ITEM_ACTIONS } from "./list.ts";
import { type Mark, MARK_WORDS } from "./marks.ts";

export const jobReport = z.object({
  id: z.string(),
  queue: z.string(),
  /** Its first line. */
  title: z.nullable(z.string()),
  state: z.enum(Object.keys(STATE_WORDS) as [State, ...State[]]),
  outcome: z.enum([
    "landed",
    "landed-earlier",
    "approval",
    "incomplete",
    "dead-letter",
    "unfinished",
    "removed",
  ]),
  /** It has landed, or its agent has said that it needs no change. */
  isDone: z.boolean(),
  /** The id of the job that it waits for. */
  waitsFor: z.nullable(z.string()),
  /** Its item is ticked, or is not on the list, so it does not count. */
  isSetAside: z.boolean(),
  /** Where its item begins in the run's list. */
  line: z.nullable(z.int()),
  branch: z.nullable(z.string()),
  task: z.nullable(z.int()),
  /** It was reverted, and `queue failed retry` would run it again. */
  canBeSentBack: z.boolean(),
  landedAt: z.nullable(z.number()),
  reason: z.nullable(z.string()),
  command: z.nullable(z.string()),
  /** The clone that keeps the job's edits. */
  clone: z.nullable(z.string()),
  /** The name of its dead letter, as `queue failed retry` takes it. */
  failed: z.nullable(z.string()),
  /** What the agent wrote to say that it cannot finish. */
  blocked: z.nullable(z.string()),
  /** How far an unfinished job has come. */
  stage: z.nullable(z.enum(STAGES)),
  /** When a worker of this host first took the job, and when it ended. */
  startedAt: z.nullable(z.number()),
  endedAt: z.nullable(z.number()),
  /** How often this host has started the agent. */
  runs: z.int(),
  /** The first 100 files that the agent has created. */
  newFiles: z.array(z.string()),
  /** The total that the agent's program has reported, in US dollars. */
  costUsd: z.nullable(z.number()),
  /** It belongs to the latest night. Eight hours without a start or an ending separate two nights. */
  isRecent: z.boolean(),
  /** The part of `costUsd` that it has spent in that night. */
  nightCostUsd: z.nullable(z.number()),
  /** The last lines of the refusal that it has not repaired, with the check's command. */
  failure: z.nullable(z.string()),
  /** What it has changed on the branch, or would. It is known once the job has ended on this host. */
  changes: z.nullable(z.omit(changesSchema, { deleted: true, afterFailure: true, leftOut: true })),
  /** What deserves a look: paths, denied calls of tools, or the names of processes. */
  marks: z.array(z.object({
    kind: z.enum(Object.keys(MARK_WORDS) as [Mark["kind"], ...Mark["kind"][]]),
    items: z.array(z.string()),
  })),
  /** What a running agent is doing: the last line of its log. */
  activity: z.nullable(z.string()),
  /** The last reply of each start that has succeeded or was blocked. For a plain command, the end of its output. */
  summary: z.nullable(z.string()),
  /** The end of the agent's output. */
  lastWords: z.nullable(z.string()),
  log: z.nullable(z.string()),
});

export const runDocument = z.object({
  schema: z.literal("agentq.run/1"),
  ok: z.boolean(),
  jobs: z.array(jobReport),
});

/** The `--json` document of `run --dry-run`. */
export const previewDocument = z.object({
  schema: z.literal("agentq.run-preview/1"),
  branch: z.string(),
  items: z.array(z.object({
    id: z.string(),
    title: z.string(),
    line: z.nullable(z.int()),
    action: z.enum([...ITEM_ACTIONS, "set-aside"]),
    /** The state of a job that is held or skipped. */
    state: z.nullable(jobReport.shape.state),
    reason: z.nullable(z.string()),
  })),
});

export type PreviewDocument = z.infer<typeof previewDocument>;
export type JobReport = z.infer<typeof jobReport>;
export type RunDocument = z.infer<typeof runDocument>;

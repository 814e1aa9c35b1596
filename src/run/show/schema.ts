/** The `--json` document of `run`. */
import * as z from "zod/mini";
import { STAGES, type State, STATE_WORDS } from "../rules/view.ts";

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
  task: z.nullable(z.int()),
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
  /** The calls of tools that the program has refused. */
  deniedTools: z.array(z.string()),
  /** What a running agent is doing: the last line of its log. */
  activity: z.nullable(z.string()),
  /** The agent's last reply, or the end of a plain command's output. */
  lastWords: z.nullable(z.string()),
  log: z.nullable(z.string()),
});

export const runDocument = z.object({
  schema: z.literal("agentq.run/1"),
  ok: z.boolean(),
  jobs: z.array(jobReport),
});

export type JobReport = z.infer<typeof jobReport>;
export type RunDocument = z.infer<typeof runDocument>;

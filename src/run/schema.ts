/** The `--json` document of `run`. */
import * as z from "zod/mini";

export const jobReport = z.object({
  id: z.string(),
  queue: z.string(),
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
});

export const runDocument = z.object({
  schema: z.literal("agentq.run/1"),
  ok: z.boolean(),
  jobs: z.array(jobReport),
});

export type JobReport = z.infer<typeof jobReport>;
export type RunDocument = z.infer<typeof runDocument>;

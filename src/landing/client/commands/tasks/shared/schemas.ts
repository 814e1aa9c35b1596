/** The `--json` documents of the commands that work on tasks. */
import * as z from "zod/mini";
import {
  count,
  explainedConflict,
  nullableOid,
  resultDocument,
} from "../../../../reports/documents/result-schema.ts";
import { taskStatusDocument } from "../../../../clone/tasks/ledger/schema.ts";

const warnings = z.array(z.string());

/** This worktree's unfinished work that is set aside, and the command that brings it back. */
const drafts = z.array(z.object({ draft: z.string(), command: z.string() }));

// cli/fields/tasks.ts describes the fields.
const taskDocument = z.object({
  schema: z.literal("agentq.task/1"),
  outcome: z.enum([
    "started",
    "reopened",
    "restored",
    "aborted",
    "abandoned",
    "landed",
    "none",
    "later",
  ]),
  task: z.nullable(z.string()),
  number: z.optional(count),
  refusal: z.optional(resultDocument),
  failedOutput: z.optional(z.string()),
  title: z.nullable(z.string()),
  branch: z.string(),
  head: nullableOid,
  merging: z.boolean(),
  conflicts: z.array(explainedConflict),
  draft: z.nullable(z.string()),
  drafts,
  abandoned: z.array(z.string()),
  queued: z.array(z.string()),
  retryAfterMs: z.optional(z.number()),
  hint: z.nullable(z.string()),
  warnings,
});

const waitDocument = z.object({
  schema: z.literal("agentq.wait/1"),
  /** `done`: no task is left. `refused`: one needs the agent, or work is unsubmitted. `queued`: some still wait. */
  outcome: z.enum(["done", "refused", "queued"]),
  /** The landings that had not been reported, and then the refusal or the tickets that are being waited for. */
  results: z.array(resultDocument),
  /** The worktree's tasks that have not landed. */
  open: z.array(z.object({
    task: z.string(),
    number: z.optional(count),
    title: z.string(),
    branch: z.nullable(z.string()),
    ticket: z.nullable(count),
    /** Such as `waiting`, `refused`, `blocked` or `reopened`. */
    state: z.string(),
    /** Why it was refused. */
    reason: z.optional(z.string()),
  })),
  /** With `all`: everybody's open tasks, as in `status`. */
  all: z.optional(z.array(taskStatusDocument)),
  /** The work that is in no task, beside `drafts`, and the commands that submit it or leave it. */
  unsubmitted: z.optional(
    z.object({
      commits: z.array(z.string()),
      files: z.array(z.string()),
      submit: z.string(),
      leave: z.string(),
    }),
  ),
  drafts,
  /** What to do next, unless the last result says so. */
  hint: z.nullable(z.string()),
  /** The command to run next. */
  command: z.nullable(z.string()),
  warnings,
});

export type TaskDocument = z.infer<typeof taskDocument>;
export type WaitDocument = z.infer<typeof waitDocument>;

export const TASK_DOCUMENTS: Readonly<Record<string, z.ZodMiniType>> = {
  "agentq.task/1": taskDocument,
  "agentq.wait/1": waitDocument,
};

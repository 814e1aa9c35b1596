/** The document that says what has become of a task. document.ts makes it. */
import * as z from "zod/mini";
import { count, oid } from "../../../queue/chain/message-schemas.ts";
import { NEEDS } from "./derive.ts";
import { TASK_STATES } from "./states.ts";

// cli/fields/tasks.ts describes the fields.
export const taskStatusDocument = z.object({
  schema: z.literal("agentq.task-status/1"),
  number: count,
  branch: z.string(),
  key: z.nullable(z.string()),
  state: z.enum(TASK_STATES),
  landed: z.nullable(oid),
  onBranch: z.nullable(z.boolean()),
  removed: z.optional(z.boolean()),
  checksIgnored: z.optional(z.boolean()),
  ticket: count,
  reason: z.nullable(z.string()),
  feedback: z.optional(z.string()),
  endedAt: z.nullable(z.number()),
  updatedAt: z.number(),
  title: z.string(),
  message: z.string(),
  author: z.nullable(z.string()),
  worktree: z.nullable(z.string()),
  needs: z.nullable(z.enum(NEEDS)),
  parent: z.nullable(count),
  includedIn: z.nullable(count),
  claimedBy: z.nullable(z.string()),
  reservedUntil: z.nullable(z.number()),
  takeovers: count,
  command: z.nullable(z.string()),
  ended: z.nullable(z.object({
    by: z.nullable(z.string()),
    reason: z.nullable(z.string()),
    cause: z.optional(z.string()),
    at: z.nullable(z.number()),
    task: z.nullable(count),
  })),
  tickets: z.array(z.object({
    ticket: count,
    candidate: oid,
    state: z.enum(TASK_STATES),
    reason: z.nullable(z.string()),
    submittedAt: z.number(),
    repairedBy: z.nullable(z.string()),
    overrides: count,
  })),
});

export type TaskStatusDocument = z.infer<typeof taskStatusDocument>;

/** The document that says what has become of a task. document.ts makes it. */
import * as z from "zod/mini";
import { count, oid } from "../../chain/message-schemas.ts";
import { NEEDS } from "./derive.ts";
import { TASK_STATES } from "./states.ts";

export const taskStatusDocument = z.object({
  schema: z.literal("agentq.task-status/1"),
  /** The number of its first ticket, which is the same in every clone. */
  number: count,
  branch: z.string(),
  /** The job of `submit --key`. */
  key: z.nullable(z.string()),
  state: z.enum(TASK_STATES),
  /** The commit that it became on the branch, also if it was reverted since. */
  landed: z.nullable(oid),
  /** An accepted force-push has taken that commit off the branch. A rewritten copy may still be there. */
  removed: z.optional(z.boolean()),
  /** The ticket that says what has become of it, and that ticket's result. */
  ticket: count,
  reason: z.nullable(z.string()),
  /** When that result was recorded. */
  endedAt: z.nullable(z.number()),
  /** When it was last queued, or got a result, or was cancelled or reverted. */
  updatedAt: z.number(),
  title: z.string(),
  /** Up to 16,000 characters of its commit's message. Below `requires` 0.8 and after a purge, only the title. */
  message: z.string(),
  author: z.nullable(z.string()),
  worktree: z.nullable(z.string()),
  /** Null while its ticket waits, and once it is over. */
  needs: z.nullable(z.enum(NEEDS)),
  /** While it is open: the number of the unlanded task that it is stacked on. */
  parent: z.nullable(count),
  /** The number of the task that it has become a part of, and whose state it shares. */
  includedIn: z.nullable(count),
  /** Who is repairing it. */
  claimedBy: z.nullable(z.string()),
  /** Until this time, `reopen --next` leaves it alone. */
  reservedUntil: z.nullable(z.number()),
  takeovers: count,
  /** The command that moves it on, if there is one. */
  command: z.nullable(z.string()),
  /** Who has cancelled or reverted it, why and when. `task` is the number of the revert. */
  ended: z.nullable(z.object({
    by: z.nullable(z.string()),
    reason: z.nullable(z.string()),
    at: z.nullable(z.number()),
    task: z.nullable(count),
  })),
  /** Oldest first. */
  tickets: z.array(z.object({
    ticket: count,
    candidate: oid,
    state: z.enum(TASK_STATES),
    reason: z.nullable(z.string()),
    submittedAt: z.number(),
    /** Who has queued it as a repair of another clone's task. */
    repairedBy: z.nullable(z.string()),
    /** How many findings and paths its `--accept` and `--drop` name. */
    overrides: count,
  })),
});

export type TaskStatusDocument = z.infer<typeof taskStatusDocument>;

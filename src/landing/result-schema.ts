/** The schema of a ticket's result, and the field types that other documents share with it. */
import * as z from "zod/mini";
import { WHOLE_OID } from "../git/objects/object-format.ts";
import { breakageSchema, decisionSchema } from "./chain/message-schemas.ts";

export const oid = z.string().check(z.regex(WHOLE_OID));
export const nullableOid = z.nullable(oid);
export const count = z.int().check(z.nonnegative());
export const paused = z.object({
  by: z.string(),
  reason: z.nullable(z.string()),
  /** Urgent tickets still land. */
  allowUrgent: z.optional(z.boolean()),
});

/** How a landing was undone later. */
export const undone = z.object({
  how: z.enum(["reverted", "removed"]),
  /** The ticket and the commit that reverted it. */
  ticket: z.nullable(count),
  commit: nullableOid,
  /** Lands reverted work again, or drops removed work from a clone. */
  command: z.string(),
  /** For somebody else's revert under `requires` 0.7: its author and message. */
  why: z.optional(z.string()),
});
export type Undone = z.infer<typeof undone>;

/** A failed run whose cause is not settled. The tickets from `first` to `last` may have caused it. */
export const unconfirmedFailure = z.object({
  first: count,
  last: count,
  machine: z.string(),
  /** An excerpt of the output. */
  report: z.string(),
});

/** A ticket's result, or `queued` if it has none yet. */
export const resultDocument = z.object({
  schema: z.literal("agentq.result/1"),
  /** Null if the submission is still in the outbox. */
  ticket: z.nullable(count),
  outcome: z.enum(["landed", "refused", "queued"]),
  reason: z.string(),
  candidate: oid,
  landed: nullableOid,
  /** The commit that the candidate was merged onto. Null while queued, or if the ticket created the branch. */
  tip: nullableOid,
  files: z.array(z.string()),
  regions: z.array(z.string()),
  report: z.string(),
  lander: z.nullable(z.string()),
  /** The ticket's `--drop` arguments, as they were given. */
  drops: z.array(z.string()),
  /** The lander's warnings, then the submitter's own. */
  warnings: z.optional(z.array(z.string())),
  /** After a timeout: about how much longer the ticket needs, if it is expected to land. */
  remainingMs: z.optional(z.number()),
  /** The work landed, but is no longer on the branch. */
  undone: z.optional(undone),
  /** After some refusals: the command to run next. */
  command: z.optional(z.string()),
  /** `submit`, `wait` and `revert` add the branch, unless it is the default one. */
  branch: z.optional(z.string()),
  /** The name of the task in the clone that submitted it, such as `t3`. */
  task: z.optional(z.string()),
  /** With `requires` 0.7: the number of the task, which is the same in every clone. */
  number: z.optional(count),
  /** The job of `submit --key`. */
  key: z.optional(z.string()),
  /** An earlier ticket of this clone that had the same commit and the same reason. */
  refusedBefore: z.optional(count),
  /** Who has made this ticket for a task of this clone. */
  repairedBy: z.optional(z.string()),
  /** The files that this clone's version changed, and that the repair which landed does not. */
  dropped: z.optional(z.array(z.string())),
  /** If the task `fix` was meant to repair the task `failed` below it: the command that makes the two one. */
  combine: z.optional(z.object({ failed: count, fix: count, command: z.string() })),
  /** In `log --open`: what the task needs, as in `status`. */
  needs: z.optional(z.string()),
  /** `submit`, `wait` and `revert` add the ticket's title. */
  title: z.optional(z.string()),
  /** They add the files that a landing changed, if this machine has its commit. At most 100 are listed. */
  changed: z.optional(z.object({ count, paths: z.array(z.string()) })),
  /** After the refusal of this clone's work: the command that gives it up, and keeps it under a backup ref. */
  giveUp: z.optional(z.string()),
  /** The gate findings that the ticket accepted with `--accept`. */
  accepts: z.optional(z.array(z.string())),
  /** Who is at fault for a failed check: "ticket" or "branch". */
  blame: z.optional(z.string()),
  /** If the branch is at fault: the commits since its last pass, who was asked to repair it, and what to do. */
  broken: z.optional(z.extend(breakageSchema, { advice: z.array(z.string()) })),
  /** While queued: a check has failed, but the ticket may still land. */
  unconfirmedFailure: z.optional(unconfirmedFailure),
  /** Commands that failed and then passed on a retry. */
  flaky: z.optional(z.array(z.string())),
  /** Required checks that did not run, because their `paths` do not apply to the ticket. */
  skipped: z.optional(z.array(z.string())),
  /** The ticket landed, and no check ran on it. */
  unchecked: z.optional(z.boolean()),
  /** weave landed the ticket. It runs the ticket's own command, but not the checks in `agentq.json`. */
  checksIgnored: z.optional(z.boolean()),
  /** The ticket was submitted with `--urgent`. */
  urgent: z.optional(z.boolean()),
  /** The ticket was submitted with `--allow-protected`. */
  allowProtected: z.optional(z.boolean()),
  /** `wait` adds this if the refused ticket was declined or given up. */
  decision: z.optional(decisionSchema),
  /** Who queued the ticket with `approve`. */
  approvedBy: z.optional(z.string()),
  /** How the candidate was added, unless it was merged: "squash" or "rebase". */
  method: z.optional(z.string()),
  /** The machine that ran the checks and has their log. */
  machine: z.optional(z.string()),
  /** The commit that the checks ran on. In a batch it is later than `landed`. */
  verified: z.optional(oid),
  /** `log --long` adds these. Times are in milliseconds since 1970; null means not recorded. */
  subject: z.optional(z.nullable(z.string())),
  author: z.optional(z.nullable(z.string())),
  worktree: z.optional(z.string()),
  submittedAt: z.optional(z.nullable(z.number())),
  startedAt: z.optional(z.nullable(z.number())),
  endedAt: z.optional(z.nullable(z.number())),
});
export type ResultDocument = z.infer<typeof resultDocument>;

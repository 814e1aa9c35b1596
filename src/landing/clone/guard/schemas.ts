/** The `--json` documents of `scrub` and `purge`. */
import * as z from "zod/mini";
import { WHOLE_OID } from "../../../git/objects/object-format.ts";

const oid = z.string().check(z.regex(WHOLE_OID));

const scrubDocument = z.object({
  schema: z.literal("agentq.scrub/1"),
  /** The commit that was asked for, and the one that takes its place. They are equal if nothing was found. */
  before: oid,
  commit: oid,
  head: z.nullable(oid),
  /** What was taken out. `path` is null for a commit message, and `line` for a whole file or folder. */
  findings: z.array(z.object({
    id: z.string(),
    commit: oid,
    path: z.nullable(z.string()),
    line: z.nullable(z.int()),
    kind: z.string(),
    /** For a flood of deletions, the number of files that were restored. */
    deleted: z.optional(z.int()),
  })),
  /** The files of the working copy that still hold a secret, which must be removed before they are committed. */
  toEdit: z.array(z.string()),
  warnings: z.array(z.string()),
});

const purgeDocument = z.object({
  schema: z.literal("agentq.purge/1"),
  branch: z.string(),
  /** False for a preview, and if there was nothing to purge. */
  applied: z.boolean(),
  paused: z.boolean(),
  /** The refs that are rewritten. */
  refs: z.array(z.string()),
  /** How many candidates the refs stop reaching. */
  candidates: z.int(),
  /** How many results lose their report. */
  reports: z.int(),
  /** How many old payloads the job queues in the origin lose. Only the command sets it, if there are any. */
  jobs: z.optional(z.int()),
  /** The tickets whose landing the branch no longer contains. */
  removed: z.array(z.int()),
  /** The tickets that keep waiting, with their candidates. */
  waiting: z.array(z.int()),
  /** The waiting tickets whose candidates contain removed commits, and so keep them in the origin. */
  blocking: z.array(z.int()),
  /** The command to run next. */
  command: z.nullable(z.string()),
  warnings: z.array(z.string()),
});

export type ScrubDocument = z.infer<typeof scrubDocument>;
export type PurgeDocument = z.infer<typeof purgeDocument>;

export const SECRET_DOCUMENTS: Readonly<Record<string, z.ZodMiniType>> = {
  "agentq.scrub/1": scrubDocument,
  "agentq.purge/1": purgeDocument,
};

/** The `--json` documents of the commands that work on a clone's files. */
import * as z from "zod/mini";

const oid = z.string();
/** Relative to the top of the clone. A name that is not UTF-8 is quoted as git quotes it. */
const path = z.string();
const status = z.enum(["added", "modified", "deleted"]);
const warnings = z.array(z.string());

const cloneDocument = z.object({
  schema: z.literal("agentq.clone/1"),
  /** Without credentials. */
  url: z.string(),
  directory: z.string(),
  branch: z.string(),
  /** Null if the origin is empty. */
  head: z.nullable(oid),
  shallow: z.boolean(),
  warnings,
});

export const changedFiles = z.array(z.object({
  path,
  status,
  binary: z.boolean(),
  /** Numbers of lines; 0 for a binary file. */
  added: z.number(),
  removed: z.number(),
}));

const diffDocument = z.object({
  schema: z.literal("agentq.diff/1"),
  head: z.nullable(oid),
  /** True while a merge is in progress. */
  merging: z.boolean(),
  /** With `--outgoing`: the commits that have not landed, newest first. */
  commits: z.optional(z.array(z.object({ commit: oid, subject: z.string() }))),
  files: changedFiles,
  warnings,
});

const commitDocument = z.object({
  schema: z.literal("agentq.commit/1"),
  commit: oid,
  tree: oid,
  parents: z.array(oid),
  /** Null if HEAD is detached. */
  branch: z.nullable(z.string()),
  subject: z.string(),
  /** The commit that `--amend` replaced. */
  amended: z.nullable(oid),
  /** The changes since the previous HEAD. */
  files: z.array(z.object({ path, status })),
  warnings,
});

const syncDocument = z.object({
  schema: z.literal("agentq.sync/1"),
  /**
   * `moved`: the local commits had landed by squash or rebase, so the branch was moved to the origin's tip.
   * `rebuilt`: some had landed under other ids, were removed from the branch or were set aside, so the others were made again on its tip.
   */
  outcome: z.enum([
    "up-to-date",
    "fast-forward",
    "moved",
    "merged",
    "conflict",
    "aborted",
    "discarded",
    "rebuilt",
  ]),
  /** For example `origin/main`. Null if the origin was not contacted. */
  upstream: z.nullable(z.string()),
  /** The commit that was merged, or is being merged. Null if the origin is empty. */
  tip: z.nullable(oid),
  /** HEAD before and after. */
  before: z.nullable(oid),
  head: z.nullable(oid),
  /** True if a merge is in progress now. */
  merging: z.boolean(),
  conflicts: z.array(z.object({ path, message: z.string() })),
  /** The conflicted files that `regenerate` commands have resolved. */
  regenerated: z.optional(z.array(path)),
  /** After `--set-aside`: the waiting ticket on whose commits the others were rebuilt, in place of the branch. */
  onTicket: z.optional(z.number()),
  /** After `--discard` or a rebuild: the ref that keeps the work. Null if there was none. */
  saved: z.optional(z.nullable(z.string())),
  /** The commits of HEAD that have not landed, newest first, without merges. Absent during a merge or after `--abort`. */
  unlanded: z.optional(z.array(z.object({
    commit: oid,
    subject: z.string(),
    /** The open task that it belongs to. */
    task: z.optional(z.string()),
    number: z.optional(z.number()),
  }))),
  /** The command that gives one of them up, with the word COMMIT in place of its id. */
  setAside: z.optional(z.string()),
  /** What to do next after a conflict. */
  hint: z.nullable(z.string()),
  warnings,
});

export type CloneDocument = z.infer<typeof cloneDocument>;
export type DiffDocument = z.infer<typeof diffDocument>;
export type CommitDocument = z.infer<typeof commitDocument>;
export type SyncDocument = z.infer<typeof syncDocument>;

export const WORKING_COPY_DOCUMENTS: Readonly<Record<string, z.ZodMiniType>> = {
  "agentq.clone/1": cloneDocument,
  "agentq.diff/1": diffDocument,
  "agentq.commit/1": commitDocument,
  "agentq.sync/1": syncDocument,
};

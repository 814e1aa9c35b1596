/** The outcome of a run, as the state directory keeps it. */
import * as z from "zod/mini";

const flag = z.optional(z.boolean());
const exit = z.nullable(z.number());
const texts = z.array(z.string());

export const startsSchema = z.record(z.string(), z.number());

const verdictSchema = z.object({
  kind: z.literal("verdict"),
  endedAt: z.number(),
  checkStarts: z.optional(startsSchema),
  /** The check that failed, or null if all passed. `exit` is null after a signal or a timeout. */
  failed: z.nullable(z.object({ check: z.string(), exit, timedOut: z.boolean() })),
  /** Commands that failed and then passed within `retries`. */
  flaky: texts,
  verify: z.nullable(z.object({ cmd: z.string(), exit, ms: z.number() })),
  /** An excerpt of the output without secrets. After a failure it says which check failed and how. */
  report: z.string(),
  /** Names the tracked files that the run changed. */
  warning: z.optional(z.string()),
  /** Some of the failed tests, from the redacted output. See failure-names.ts. */
  failedTests: z.optional(texts),
  /** The run began with caches or the setup of an earlier run. */
  usedCache: flag,
  /** The log reports a busy port or a refused connection, which may be the state of the machine. */
  hasPortError: flag,
  /** The log misses a file that only the clone has. See withheld-files.ts. */
  lacksIgnoredFile: flag,
  /** The check may have objected to the message of a batch's commit. See batch-message.ts. */
  mayBeOfBatch: flag,
  /** The `setup` failed, so the check that `failed` names never ran. */
  isSetupFailure: flag,
  /** The command passed, but changed generated files. */
  isStale: flag,
  /** The host's CPUs were full for most of the run, and its checks needed them. */
  wasHostFull: flag,
  /** How long `setup` took, if it ran. */
  setupMs: z.optional(z.number()),
  /** Checks were not run, because they had passed in `agentq try`. That says nothing about the machine now. */
  reused: flag,
});

export const outcomeSchema = z.union([
  verdictSchema,
  z.object({ kind: z.literal("interrupted"), why: z.string() }),
  z.object({ kind: z.literal("left"), why: z.string() }),
  z.object({
    kind: z.literal("error"),
    error: z.object({
      /** Null for an error that is not an `AgentqError`. */
      code: z.nullable(z.string()),
      message: z.string(),
      hint: z.optional(z.string()),
      retryable: z.optional(z.boolean()),
      details: z.optional(z.record(z.string(), z.unknown())),
    }),
  }),
]);

export type StoredVerdict = Readonly<z.infer<typeof verdictSchema>>;
export type StoredOutcome = z.infer<typeof outcomeSchema>;

/** The options of `runJobs`. */
import * as z from "zod/mini";
import { realPathOrNull } from "../../git/files.ts";
import {
  callback,
  clientOptions,
  integer,
  type ProgressEvent,
  text,
  validate,
} from "../../landing/client/call/options.ts";
import type { Settings } from "../../landing/client/call/context.ts";
import type { CommandHandlerOptions } from "../../queuefs/command-handler.ts";
import type { WorkerOptions } from "../../queuefs/worker.ts";
import type { Client } from "../../landing/client/commands/mod.ts";
import type { ListSource } from "../rules/list-source.ts";
import type { JobReport, RunDocument } from "../rules/document.ts";

/**
 * `list`: a job of the list was added or skipped. `step`: a job has reached a new step. `end`: the worker has let go of it. `output`: redacted lines of its agent.
 * The other kinds come from the landing queue's client.
 */
export interface RunEvent extends Omit<ProgressEvent, "kind"> {
  readonly kind: ProgressEvent["kind"] | "list" | "step" | "end" | "output";
  /** The job's id. */
  readonly id?: string;
}

/** The options of `submit` that concern its checks. */
export type CheckOptions = Pick<
  NonNullable<Parameters<Client["submit"]>[0]>,
  "verifyCmd" | "verifyTimeout" | "leaseTtl" | "poll" | "jobs" | "noTicketCommands"
>;

/** A job of a list. `readList` describes the fields. */
export interface ListItem {
  readonly id: string;
  readonly text: string;
  readonly line?: number | undefined;
  readonly plainTitle?: string | undefined;
  readonly fields?: string | undefined;
}

export interface RunOptions extends Settings {
  /** Creates the queue if needed, enqueues the jobs that need it, and runs until none can go on. See `readList`. */
  readonly list?: (readonly ListItem[] & { readonly source?: ListSource }) | undefined;
  /** How often a job's refusal goes back to the agent. Defaults to 2. */
  readonly repairs?: number | undefined;
  /** Ends the run after this many starts of the agent, repairs included. */
  readonly maxRuns?: number | undefined;
  /** Starts no further agent once its program has reported this cost, in US dollars. */
  readonly maxCost?: number | undefined;
  /** Keeps a job under way for this long for each ticket that needs approval. Requested changes count as a repair. */
  readonly waitForApprovalMs?: number | undefined;
  readonly worker?: Omit<WorkerOptions, "create" | "mayTake">;
  /** Its `failStatus` defaults to 65, and its `pauseStatus` to 75. They apply only to a plain command. */
  readonly agent?: Omit<CommandHandlerOptions, "cwd" | "env" | "redact" | "onExit">;
  readonly checks?: CheckOptions;
  /** Also reports the dead letters that are older than this run. */
  readonly failOnDeadLetters?: boolean | undefined;
  /** Stops the run. Running agents get `graceMs` to finish, and the document lists what is left. */
  readonly signal?: AbortSignal | undefined;
  readonly graceMs?: number | undefined;
  readonly onProgress?: ((event: RunEvent) => void) | undefined;
  /** Receives each job at the start, and again whenever this process has changed it. The night is then this run. */
  readonly onJob?: ((job: JobReport) => void) | undefined;
  /**
   * Receives the document before its jobs count as reported. If it throws, the next run reports them again.
   * `others` are the further jobs that `runStatus` lists.
   */
  readonly onResult?: ((document: RunDocument, others: JobReport[]) => unknown) | undefined;
}

// The worker, the handler and the client validate the parts that they get.
const part = z.optional(z.looseObject({}));
const runOptions = z.strictObject({
  ...clientOptions.shape,
  list: z.optional(
    z.array(
      z.looseObject({
        id: text,
        text,
        line: z.optional(z.int()),
        plainTitle: z.optional(text),
        fields: z.optional(text),
      }),
    ).check(
      z.refine((jobs) => new Set(jobs.map(({ id }) => id)).size === jobs.length, "repeats an id"),
    ),
  ),
  repairs: z.optional(integer(0)),
  maxRuns: z.optional(integer(1)),
  maxCost: z.optional(z.number().check(z.gt(0))),
  waitForApprovalMs: z.optional(integer(0)),
  worker: z.optional(z.looseObject({ maxAttempts: z.optional(integer(1)), onEvent: callback() })),
  agent: part,
  checks: part,
  failOnDeadLetters: z.optional(z.boolean()),
  onJob: callback(),
  onResult: callback(),
  graceMs: z.optional(z.number().check(z.gte(0))),
});

/** @throws `usage` */
export function checkRun(agent: unknown, options: RunOptions): void {
  const command = z.array(text).check(z.minLength(1));
  const named = z.strictObject({ program: text, args: z.optional(z.array(text)) });
  const isNamed = typeof agent === "object" && agent !== null && !Array.isArray(agent);
  validate(isNamed ? named : command, agent, "agent");
  checkOptions(options);
}

/** @throws `usage` */
export function checkOptions(options: RunOptions): void {
  validate(runOptions, options, "options");
}

export type List = NonNullable<RunOptions["list"]>;

/** Tells a list from others that share its queue. */
export const nameOfList = ({ source }: List): string =>
  source === undefined ? "" : realPathOrNull(source.name) ?? source.name;

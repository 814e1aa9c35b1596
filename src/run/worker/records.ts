/**
 * One durable record for each job: how far it has come, where its clone is, and how it has ended.
 * A new enqueue of an id is another job, with a record of its own. Only the job's latest delivery may change it.
 */
import fs from "node:fs";
import { join } from "node:path";
import * as z from "zod/mini";
import { AgentqError, attempt } from "../../errors.ts";
import { namesIn, readText } from "../../git/files.ts";
import { absolutePath } from "../../platform/fs/directory.ts";
import { replaceFileDurable, writingTo } from "../../platform/fs/durable.ts";
import { hash, randomBytes } from "../../platform/hash.ts";
import type { DeadLetter, Delivery, QueueBackend } from "../../queuefs/contract.ts";
import { digestOf } from "../job/job-text.ts";
import { fateSchema } from "../show/schema.ts";

const recordSchema = z.object({
  /** The backend's identity. */
  backend: z.string(),
  /** The backend's address, without a password. */
  address: z.string(),
  queue: z.string(),
  id: z.string(),
  /** The message's token, or else the digest of its text. */
  name: z.string(),
  /** The message's token, or else one that only this record knows. */
  token: z.string(),
  title: z.optional(z.string()),
  /** The lease of the delivery that is at work. It stays set if the worker dies. */
  lease: z.nullable(z.string()),
  /** How many of the message's attempts have ended with the death of a worker. */
  deaths: z.int(),
  /** How many were given back, because the agent's program was at fault. */
  refunds: z.int(),
  manualRetries: z.int(),
  startedAt: z.number(),
  /** How often the agent has started. */
  runs: z.int(),
  /** Its last start has failed. */
  hasFailed: z.boolean(),
  /** Why the last delivery has not ended the job. */
  reason: z.nullable(z.string()),
  newFiles: z.array(z.string()),
  /**
   * - `running`: the agent has started, and a crash may have left half of an edit.
   * - `unfinished`: the agent has to go on, after a pause, a block, or a stop of `submit`.
   * - `failed`: the agent has failed in a repair, which the next attempt begins again.
   * - `finished`: the agent has succeeded, and its work is to be submitted.
   */
  stage: z.enum(["idle", "running", "unfinished", "failed", "finished"]),
  /** The task's newest ticket when the agent started. */
  ticket: z.nullable(z.int()),
  /** HEAD when the agent started on the job's text. */
  base: z.nullable(z.string()),
  /** The tree from which the latest edits began. */
  startTree: z.optional(z.string()),
  repairs: z.int(),
  /** The task's newest ticket when a person retried the job. Repairs count from there. */
  retriedAt: z.nullable(z.int()),
  /** What the agent has to know besides the job's text. */
  briefing: z.string(),
  /** Why the agent finds edits when it starts. */
  remark: z.string(),
  /** The agent has had a reminder about its work outside HEAD. */
  wasReminded: z.boolean(),
  /** A `commit-msg` hook has refused the job's title. */
  isTitleRefused: z.optional(z.boolean()),
  /** The agent has started while the key had no task. */
  hasBegun: z.boolean(),
  /** The number of its task, once that is known to be its own. */
  task: z.nullable(z.int()),
  clone: z.nullable(z.string()),
  /** The clone has the edits of a failed attempt, so nothing may go on in it. */
  isSpoiled: z.boolean(),
  /** The clone of the last failed attempt before this one. It is kept until the job ends. */
  earlier: z.nullable(z.string()),
  /** Null while the job is in its queue. */
  ending: z.nullable(z.object({
    fate: fateSchema,
    at: z.number(),
    /** The agent has failed in every attempt, and a retry starts over. */
    isExhausted: z.boolean(),
    isReported: z.boolean(),
    /** Its dead letter has been retried or pruned. */
    isAnswered: z.optional(z.boolean()),
  })),
});
export type JobRecord = z.infer<typeof recordSchema>;
export type JobName = Pick<JobRecord, "queue" | "id" | "name">;

export interface HeldRecord {
  readonly current: JobRecord;
  /** True if a person has retried the job since the record's last delivery. */
  readonly isRetry: boolean;
  /** @throws `stale-delivery` if a later delivery has taken the record */
  update(change: Partial<JobRecord>): void;
}

export interface Records {
  readonly backend: string;
  /** The records of all backends, and null for each one that cannot be read. */
  list(): (JobRecord | null)[];
  read(job: JobName): JobRecord | null;
  /** @param inherited gives the fields with which a new record begins */
  hold(job: JobName, delivery: Delivery, inherited: () => Partial<JobRecord>): HeldRecord;
  /** Changes or removes a record, unless it has changed since it was read. Returns false if it has. */
  replace(old: JobRecord, now: JobRecord | null): boolean;
}

export const endingOf = (
  fate: NonNullable<JobRecord["ending"]>["fate"],
  isExhausted = false,
): JobRecord["ending"] => ({ fate, at: Date.now(), isExhausted, isReported: false });

/** Tells the job's message or dead letter from others with its id. */
export const isMessageOf =
  (job: JobName) => (one: Pick<DeadLetter, "queue" | "id" | "token" | "data">): boolean =>
    one.queue === job.queue && one.id === job.id && (one.token ?? digestOf(one.data)) === job.name;

/** Whether the job has become a dead letter, which is not known to be gone. */
export const isUnanswered = ({ ending }: JobRecord): boolean =>
  ending !== null && !ending.isAnswered &&
  ["dead-letter", "incomplete"].includes(ending.fate.outcome);

function read(path: string): JobRecord | null {
  const text = readText(path);
  return text === null ? null : attempt(() => recordSchema.parse(JSON.parse(text))) ?? null;
}

/** @param jobs the directory of the jobs for one origin and branch */
export const listRecords = (jobs: string): (JobRecord | null)[] =>
  namesIn(join(jobs, "records")).filter((name) => name.endsWith(".json"))
    .map((name) => read(join(jobs, "records", name)));

/** The backend's label, with a path that holds in any directory. */
const addressOf = ({ kind, label }: QueueBackend): string =>
  kind === "store" || kind === "sqlite"
    ? `${kind}:${absolutePath(label.slice(kind.length + 1))}`
    : label;

export function openRecords(jobs: string, queues: QueueBackend): Records {
  const directory = join(jobs, "records");
  const backend = queues.identity();
  const address = addressOf(queues);

  function pathOf({ backend, queue, id, name }: JobName & { backend: string }): string {
    return join(directory, `${hash("sha256", JSON.stringify([backend, queue, id, name]))}.json`);
  }

  function write(record: JobRecord): void {
    writingTo(directory, () => fs.mkdirSync(directory, { recursive: true, mode: 0o700 }));
    replaceFileDurable(pathOf(record), JSON.stringify(record));
  }

  function find(job: JobName, { token, manualRetries = 0 }: Delivery): JobRecord | null {
    const found = read(pathOf({ backend, ...job }));
    const isOver = found?.ending && found.ending.fate.outcome !== "dead-letter" &&
      manualRetries <= found.manualRetries;
    if (token !== undefined || !isOver) return found;
    // Without a token, nothing shows that this is the message whose job has ended.
    write({ ...found, name: found.token });
    return null;
  }

  return {
    backend,
    list: () => listRecords(jobs),
    read: (job) => read(pathOf({ ...job, backend })),
    hold(job, delivery, inherited) {
      const { lease, attempts, manualRetries = 0 } = delivery;
      const found = find(job, delivery) ?? {
        ...{ backend, address, ...job, token: delivery.token ?? randomBytes(16).toString("hex") },
        ...{ lease: null, deaths: 0, refunds: 0, manualRetries: 0, retriedAt: null },
        ...{ stage: "idle" as const, ticket: null, base: null, repairs: 0, briefing: "" },
        ...{ startedAt: Date.now(), runs: 0, reason: null, newFiles: [], remark: "" },
        ...{ hasFailed: false, wasReminded: false, hasBegun: false, task: null },
        ...{ clone: null, isSpoiled: false, earlier: null, ending: null },
        ...inherited(),
      };
      const deaths = Math.min(found.deaths + Number(found.lease !== null), attempts);
      const refunds = Math.min(found.refunds, attempts - deaths);
      let current: JobRecord = { ...found, lease, deaths, refunds };
      write(current);
      return {
        get current() {
          return current;
        },
        // A message without a token may lack the count too.
        isRetry: manualRetries > found.manualRetries ||
          delivery.token === undefined && found.ending !== null,
        update(change) {
          const stored = read(pathOf(current));
          if (stored !== null && stored.lease !== lease) {
            throw new AgentqError("stale-delivery", `another worker has taken ${job.id}`);
          }
          write({ ...current, ...change });
          current = { ...current, ...change };
        },
      };
    },
    replace(old, now) {
      const path = pathOf(old);
      if (JSON.stringify(read(path)) !== JSON.stringify(recordSchema.parse(old))) return false;
      if (now === null) writingTo(path, () => fs.rmSync(path, { force: true }));
      else write(now);
      return true;
    },
  };
}

/**
 * The `--json` documents of the queue commands. Messages are printed in the QueueFS format, which has no `schema`
 * field. The last three entries of `QUEUE_DOCUMENTS` describe them.
 */
import * as z from "zod/mini";
import { countersSchema } from "../../../src/queuefs/metrics-files.ts";

const count = z.int().check(z.nonnegative());
const queue = z.string();
const id = z.string();

/** The message counts of a queue. */
const counts = { pending: count, processing: count, unacked: count };

/** `data` is the payload as text. If the bytes are not UTF-8, it is null and `data_base64` holds them. */
const payload = { data: z.nullable(z.string()), data_base64: z.optional(z.string()) };

const message = z.strictObject({
  id,
  ...payload,
  /** Present only with `queue dequeue --receipt`. */
  lease: z.optional(z.string()),
  attempts: z.optional(count),
});
const noMessage = z.strictObject({});

/** If the payload cannot be read, `data` is null and `data_base64` is absent. */
const unacked = z.strictObject({
  id,
  ...payload,
  state: z.enum(["pending", "processing"]),
  // When a delayed message is due, in Unix milliseconds.
  dueAt: z.optional(z.number()),
});

const settled = {
  queue,
  messages: z.array(z.strictObject({ id, outcome: z.enum(["done", "superseded"]) })),
};

/** The fields of each document, besides `schema`. */
const FIELDS = {
  "agentq.queue/1": {
    /** Present only with `queue status --all`. */
    queue: z.optional(queue),
    ...counts,
    /** True if `unacked` is 0 in this snapshot. */
    complete: z.boolean(),
    /** Present only with `queue status`. They are counted just after the snapshot. */
    deadLetters: z.optional(count),
  },
  "agentq.queue-create/1": {
    queue,
    /** False if the queue already existed. */
    created: z.boolean(),
  },
  "agentq.queue-ls/1": { queue },
  "agentq.queue-rm/1": { removed: z.array(queue) },
  "agentq.queue-enqueue/1": { queue, id },
  "agentq.queue-ack/1": settled,
  "agentq.queue-requeue/1": settled,
  "agentq.queue-fail/1": settled,
  "agentq.queue-cancel/1": { queue, id, removed: z.array(z.enum(["pending", "processing"])) },
  "agentq.queue-size/1": { queue, size: count },
  "agentq.queue-clear/1": { queue, cleared: count },
  "agentq.queue-recover/1": {
    queue,
    recovered: count,
    messages: z.array(z.strictObject({
      id,
      why: z.enum(["owner-gone", "lease-expired"]),
      outcome: z.enum(["pending", "superseded"]),
    })),
  },
  "agentq.queue-work/1": { queue, ...countersSchema.shape },
  "agentq.queue-metrics/1": { queue, ...counts, ...countersSchema.shape },
  "agentq.queue-failed/1": {
    failed: z.string(),
    queue,
    id,
    ...payload,
    reason: z.string(),
    attempts: count,
    /** Unix milliseconds, or null if the backend does not record the time. */
    failedAt: z.nullable(count),
    /** The stored content of a payload that cannot be decoded. */
    raw: z.optional(z.nullable(z.string())),
  },
  "agentq.queue-retry/1": {
    queue,
    /** Message ids. */
    retried: z.array(id),
    /** Dead letters that `--all` could not retry. */
    left: z.array(z.strictObject({ failed: z.string(), reason: z.string() })),
  },
  "agentq.queue-prune/1": { queue, pruned: count },
  "agentq.queue-write/1": {
    path: z.string(),
    /** The new id after a write to `enqueue`, or the number of removed messages after a write to `clear`. */
    answer: z.string(),
  },
  "agentq.queue-entry/1": { name: z.string(), isDirectory: z.boolean(), mode: count, size: count },
};

const document = (name: string, fields: z.core.$ZodShape): z.ZodMiniType =>
  z.strictObject({ schema: z.literal(name), ...fields });

/** Document name → schema. */
export const QUEUE_DOCUMENTS: Readonly<Record<string, z.ZodMiniType>> = {
  ...Object.fromEntries(
    Object.entries(FIELDS).map(([name, fields]) => [name, document(name, fields)]),
  ),
  /** A line of `queue dequeue` or `queue peek`. It is `{}` if there is no message. */
  "agentq.queue-message/1": z.union([message, noMessage]),
  /** A line of `queue messages`. */
  "agentq.queue-unacked/1": unacked,
  /** The output of `queue fs read` for dequeue, peek, size, status and messages. */
  "agentq.queue-read/1": z.union([
    message,
    noMessage,
    count,
    z.strictObject({ pending: count, processing: count }),
    z.array(z.strictObject({ id, ...payload })),
  ]),
};

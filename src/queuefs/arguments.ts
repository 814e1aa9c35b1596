/** Checks what programs pass to the library. Every check runs before anything is changed. */
import * as z from "zod/mini";
import { AgentqError } from "../errors.ts";
import type { QueueBackend } from "./contract.ts";

/** The longest delay: ten years. A longer one is probably a timestamp that was passed by mistake. */
export const MAX_DELAY_MS = 3650 * 86_400_000;

const OBJECT = "must be an object";
const ARRAY = "must be an array";
const string = z.string("must be a string");
const callback = z.custom((value) => typeof value === "function", "must be a function");
const signal = z.optional(z.instanceof(AbortSignal, { error: "must be an AbortSignal" }));
/** Unlike `z.number`, this accepts Infinity. */
const atLeast = (least: number) =>
  z.custom(
    (value) => typeof value === "number" && value >= least,
    `must be a number of ${least} or more`,
  );
const DELAY = "must be a number of milliseconds between 0 and ten years";
const delayMs = z.optional(z.number(DELAY).check(z.gte(0, DELAY), z.lte(MAX_DELAY_MS, DELAY)));
const delay = z.optional(z.never("is not an option; use delayMs"));
const LEASE = "must be a number of milliseconds";
const leaseMs = z.number(LEASE).check(z.gte(0, LEASE));
const receipt = z.union(
  [z.object({ id: string, lease: string }), z.object({ id: string, owner: string })],
  "must have an id, and a lease or an owner",
);
const workerOptions = z.partial(z.object({
  concurrency: atLeast(1),
  maxAttempts: atLeast(1),
  backoff: z.object({ baseMs: atLeast(0), maxMs: atLeast(0) }, "must be { baseMs, maxMs }"),
  leaseMs,
  idleMs: atLeast(0),
  onEvent: callback,
}, OBJECT));

const SCHEMAS = {
  address: string,
  backend: z.object({ kind: string }, OBJECT),
  handler: callback,
  leaseMs,
  reason: string,
  receipts: z.array(receipt, ARRAY),
  queues: z.array(string, ARRAY),
  messages: z.array(
    z.object({
      data: z.instanceof(Uint8Array, { error: "must be a Uint8Array" }),
      delayMs,
      delay,
    }, OBJECT),
    ARRAY,
  ),
  endings: z.array(
    z.object({
      how: z.enum(["ack", "requeue", "release", "fail"], "must be ack, requeue, release or fail"),
      receipt,
      delayMs,
    }, OBJECT),
    ARRAY,
  ),
  enqueueOptions: z.object({ delayMs, delay }, OBJECT),
  dequeueOptions: z.object({ owner: string, leaseMs, count: z.optional(atLeast(0)) }, OBJECT),
  requeueOptions: z.object({ counted: z.optional(z.unknown()), delayMs }, OBJECT).check(
    z.refine(
      ({ counted = true, delayMs }) => counted || !delayMs,
      "can only delay a counted attempt",
    ),
  ),
  openOptions: z.object({ signal, busyTimeoutMs: z.optional(atLeast(0)) }, OBJECT),
  queueOptions: z.partial(
    z.object({ onEnqueue: callback, handler: callback, worker: workerOptions }, OBJECT),
  ),
  waitOptions: z.object({
    signal,
    timeoutMs: z.optional(z.custom((ms) => typeof ms === "number" && !Number.isNaN(ms), LEASE)),
  }, OBJECT),
  workerOptions,
};

/** Returns `value` if it is valid as the argument `name`. @throws `usage` */
export function checkArgument<T>(name: keyof typeof SCHEMAS, value: T): T {
  const issue = SCHEMAS[name].safeParse(value).error?.issues[0];
  if (issue === undefined) return value;
  throw new AgentqError("usage", `${[name, ...issue.path].join(".")} ${issue.message}`, {
    hint: value instanceof Promise
      ? "The argument is a promise. Await it first."
      : 'See "Use queues from a program" in docs/queues.md.',
  });
}

/** Makes a backend check the arguments of the calls that change messages. */
export function withArgumentChecks(backend: QueueBackend): QueueBackend {
  const check = checkArgument;
  return {
    ...backend,
    enqueue: async (queue, messages) => await backend.enqueue(queue, check("messages", messages)),
    dequeue: async (queue, options) =>
      await backend.dequeue(queue, check("dequeueOptions", options)),
    ack: async (queue, receipts) => await backend.ack(queue, check("receipts", receipts)),
    requeue: async (queue, receipts, options = {}) =>
      await backend.requeue(queue, check("receipts", receipts), check("requeueOptions", options)),
    fail: async (queue, receipts, reason) =>
      await backend.fail(queue, check("receipts", receipts), check("reason", reason)),
    renew: async (queue, receipts, leaseMs) =>
      await backend.renew(queue, check("receipts", receipts), check("leaseMs", leaseMs)),
    settleAndDequeue: async (queue, endings, options) =>
      await backend.settleAndDequeue(
        queue,
        check("endings", endings),
        check("dequeueOptions", options),
      ),
  };
}

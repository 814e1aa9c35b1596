/**
 * A high-level interface to one queue: enqueue data, run a handler, and wait for completion. Status and waiting use the
 * backend's snapshots. The counters are only telemetry.
 */
import { isUint8Array } from "node:util/types";
import { waitComplete, type WaitOptions } from "./completion.ts";
import type {
  Delivery,
  DequeueOptions,
  Job,
  NewMessage,
  QueueBackend,
  QueueCounts,
} from "./contract.ts";
import { toJob } from "./message.ts";
import { emptyMetrics, type WorkerMetrics } from "./metrics.ts";
import { checkQueueName } from "./names.ts";
import { workerOwner } from "./owner.ts";
import { bytesOf } from "./payload.ts";
import { type Handler, startWorker, type Worker, type WorkerOptions } from "./worker.ts";
import { ackOrThrow } from "./backends/shared.ts";
import { assertStoresDelays, checkArgument } from "./arguments.ts";
import { AgentqError } from "../errors.ts";

/** What may be enqueued: bytes, text, or any JSON value (stored as JSON text). */
export type Data = Uint8Array | string | { readonly json: unknown };

export interface NamedQueueOptions<D extends Delivery = Delivery> {
  /** Called before each enqueue. It can reject the data by throwing, or return a replacement. */
  readonly onEnqueue?: (data: Data) => Data | Promise<Data>;
  /** Called for each message once `start` was called. */
  readonly handler?: Handler<D>;
  readonly worker?: WorkerOptions;
}

export interface NamedQueueStatus extends QueueCounts {
  readonly unacked: number;
  readonly complete: boolean;
}

export interface NamedQueue<D extends Delivery = Delivery> {
  readonly backend: QueueBackend;
  readonly name: string;
  /** Enqueues a message and returns its id. Creates the queue if needed. */
  enqueue(data: Data, options?: Pick<NewMessage, "id" | "delayMs" | "accept">): Promise<string>;
  /** Takes one message, or returns null. The caller must ack it, and renew the lease if it needs more time. */
  dequeue(options?: Partial<DequeueOptions>): Promise<D | null>;
  /** Throws `stale-delivery` when the delivery is no longer current. */
  ack(delivery: Delivery): Promise<void>;
  getStatus(): Promise<NamedQueueStatus>;
  /** Waits until no message is pending or processing. Rejects with the worker's error if the worker has died. */
  waitComplete(options?: WaitOptions): Promise<void>;
  /** Counters of the worker; never a queue length. */
  readonly metrics: Readonly<WorkerMetrics>;
  /** Starts the worker, or replaces one that has died. Throws `usage` when there is no handler. */
  start(): Worker;
  /** Stops the worker, if one was started, and waits until it holds no messages. */
  stop(graceMs?: number): Promise<void>;
}

/**
 * Binds one queue of a backend to an optional handler. The queue is created on first use.
 *
 * @example
 * ```ts
 * import { namedQueue, openBackend } from "./mod.ts";
 *
 * const jobs = namedQueue(await openBackend("memory:"), "jobs", {
 *   handler: async (message) => console.log(message.json()),
 *   worker: { concurrency: 4 },
 * });
 * await jobs.enqueue({ json: { image: "a.png" } });
 * jobs.start();
 * await jobs.waitComplete();
 * await jobs.stop();
 * ```
 */
export function namedQueue(
  backend: QueueBackend,
  name: string,
  options: NamedQueueOptions<Job> = {},
): NamedQueue<Job> {
  checkArgument("backend", backend);
  checkQueueName(name);
  checkArgument("queueOptions", options);
  const owner = workerOwner();
  const idle = emptyMetrics();
  let worker: Worker | null = null;
  let died = new AbortController();
  let created = false;
  const ensure = async () => {
    if (!created) await backend.create(name);
    created = true;
  };
  return {
    backend,
    name,
    enqueue: async (given, enqueueOptions = {}) => {
      const { id, delayMs, accept } = checkArgument("enqueueOptions", enqueueOptions);
      if (delayMs) assertStoresDelays(backend);
      const data = toBytes(options.onEnqueue ? await options.onEnqueue(given) : given);
      await ensure();
      const [made] = await backend.enqueue(name, [{
        ...(id !== undefined && { id }),
        ...(delayMs && { delayMs }),
        ...(accept && { accept }),
        data,
      }]);
      return made!;
    },
    dequeue: async (dequeueOptions = {}) => {
      await ensure();
      const defaults = { owner, leaseMs: options.worker?.leaseMs ?? 30_000 };
      const [delivery] = await backend.dequeue(name, { ...defaults, ...dequeueOptions, count: 1 });
      return delivery ? toJob(delivery) : null;
    },
    ack: (delivery) => ackOrThrow(backend, name, [delivery]),
    getStatus: async () => {
      await ensure();
      const { pending, processing } = await backend.status(name);
      const unacked = pending + processing;
      return { pending, processing, unacked, complete: unacked === 0 };
    },
    waitComplete: async (waitOptions = {}) => {
      const { signal: given, ...rest } = checkArgument("waitOptions", waitOptions);
      const death = died.signal;
      death.throwIfAborted();
      await ensure();
      // `AbortSignal.any` refuses the signal of a polyfill.
      const signal = given instanceof AbortSignal
        ? AbortSignal.any([given, death])
        : given ?? death;
      await waitComplete(backend, [name], { ...rest, signal }).catch((error) => {
        throw death.aborted ? death.reason : error;
      });
    },
    get metrics() {
      return worker?.metrics ?? idle;
    },
    start: () => {
      if (!options.handler) {
        throw new AgentqError("usage", `the queue ${name} has no handler`, {
          hint: "Pass { handler } to namedQueue.",
        });
      }
      if (died.signal.aborted) [worker, died] = [null, new AbortController()];
      if (worker !== null) return worker;
      const started = worker = startWorker(backend, name, options.handler, options.worker);
      started.done.catch((error) => worker === started && died.abort(error));
      return started;
    },
    stop: async (graceMs) => {
      const stopped = worker;
      worker = null;
      if (died.signal.aborted) died = new AbortController();
      if (stopped) Object.assign(idle, stopped.metrics);
      await stopped?.stop(graceMs);
      if (stopped) Object.assign(idle, stopped.metrics);
    },
  };
}

function toBytes(data: Data): Uint8Array {
  if (isUint8Array(data)) return data;
  if (typeof data === "string") return bytesOf(data);
  const hint = "Pass a string, a Uint8Array, or a JSON value as { json: value }.";
  let text: string | undefined;
  try {
    text = JSON.stringify(data?.json);
  } catch (cause) {
    throw new AgentqError("payload-invalid", `the payload can't be written as JSON: ${cause}`, {
      cause,
      hint,
    });
  }
  if (text !== undefined) return bytesOf(text);
  throw new AgentqError("payload-invalid", "the payload has an unsupported type", { hint });
}

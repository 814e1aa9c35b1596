/** One step of a worker: it settles the finished jobs of all its queues, and dequeues for the free handlers. */
import { systemClock } from "../../platform/clock.ts";
import { type LeaseTime, systemClock as leaseClock } from "../clock.ts";
import type { QueueBackend, Turn } from "../contract.ts";
import type { WorkerMetrics } from "../metrics.ts";
import { multiQueueOf, type QueueStep, type StepOptions } from "../multi-queue.ts";
import type { JobRunner } from "./handle.ts";
import { isTransient, type Outage } from "./outage.ts";
import type { Batch, OutcomeBuffer } from "./outcome-buffer.ts";
import type { Pause } from "./pause.ts";
import { createPriority } from "./priority.ts";
import type { WorkerEvent } from "./types.ts";

/** What a worker keeps for each of its queues. Ids and lease tokens are unique only within one queue. */
export interface ServedQueue {
  readonly name: string;
  readonly jobs: JobRunner;
  readonly endings: OutcomeBuffer;
  readonly metrics: WorkerMetrics;
  readonly tell: (event: WorkerEvent) => void;
}

export interface StepperOptions {
  readonly backend: QueueBackend;
  readonly queues: readonly ServedQueue[];
  readonly maxStreak: number | undefined;
  readonly owner: string;
  readonly leaseMs: number;
  readonly outage: Outage;
  readonly pause: Pause;
  /** Aborted when the worker stops. */
  readonly stopping: AbortSignal;
}

interface Part extends QueueStep {
  readonly served: ServedQueue;
  readonly batch: Batch;
}

const hasEndings = ({ endings }: Part): boolean => endings.length > 0;

/** Returns a function that runs a step for up to `free` messages, and resolves with the number dequeued. */
export function createStepper(options: StepperOptions): (free: number) => Promise<number> {
  const { backend, queues, owner, leaseMs, outage, stopping } = options;
  const multiQueue = multiQueueOf(backend);
  const planFor = createPriority(queues, options.maxStreak);
  const isStop = (error: unknown): boolean => stopping.aborted && error === stopping.reason;

  function nextPart(served: ServedQueue): Part {
    const batch = served.endings.next();
    const onUnreadable = (id: string, reason: string): void => {
      served.metrics.failed_count++;
      served.tell({ type: "failed", id, reason });
    };
    return { served, batch, queue: served.name, endings: batch.endings, onUnreadable };
  }

  function request(count: number, settles: boolean): StepOptions {
    // With nothing to settle, a stopping worker need not wait for the lock.
    return settles ? { owner, leaseMs, count } : { owner, leaseMs, count, signal: stopping };
  }

  /** Starts the jobs of a turn, and returns the queue of each. */
  function accept({ served, batch }: Part, turn: Turn, askedAt: LeaseTime): ServedQueue[] {
    const { jobs } = served;
    batch.settled(turn.settlements);
    for (const delivery of turn.deliveries) {
      if (stopping.aborted || options.pause.allowance() === 0) jobs.release(delivery);
      else jobs.begin(delivery, askedAt);
    }
    return turn.deliveries.map(() => served);
  }

  /** Keeps the endings of a failed call for a later step, and waits until that is due. */
  async function postpone(parts: readonly Part[], error: unknown, begunAt: number): Promise<void> {
    // Other errors are reported for each message once its retries are exhausted.
    if (isTransient(error)) outage.failed(error, begunAt);
    else parts[0]!.served.metrics.error_count++;
    const delays = parts.map(({ batch }) => batch.failed(error, isTransient(error)));
    await systemClock.sleep(Math.max(...delays));
  }

  /** Makes one call for each queue. After a failure, the remaining queues are only settled. */
  async function oneByOne(parts: readonly Part[], count: number): Promise<ServedQueue[]> {
    let taken: ServedQueue[] = [];
    const errors: unknown[] = [];
    for (const part of parts) {
      const { queue, endings, onUnreadable } = part;
      if (count <= 0 && !hasEndings(part)) continue;
      const begunAt = performance.now();
      const askedAt = leaseClock();
      try {
        const asked = { ...request(Math.max(0, count), hasEndings(part)), onUnreadable };
        const turn = await backend.settleAndDequeue(queue, endings, asked);
        outage.over();
        taken = taken.concat(accept(part, turn, askedAt));
        count -= turn.deliveries.length;
      } catch (error) {
        count = 0;
        if (hasEndings(part)) await postpone([part], error, begunAt);
        else if (!isStop(error)) errors.push(error);
      }
    }
    if (errors.length > 0) throw errors[0];
    return taken;
  }

  async function together(parts: readonly Part[], count: number): Promise<ServedQueue[]> {
    const settles = parts.some(hasEndings);
    const begunAt = performance.now();
    const askedAt = leaseClock();
    try {
      const turns = await multiQueue!.settleAndDequeue(parts, request(count, settles));
      outage.over();
      return parts.flatMap((part, i) => accept(part, turns[i]!, askedAt));
    } catch (error) {
      if (isStop(error)) return [];
      if (!settles) throw error;
      // The fault may lie in one queue, as when it was removed. The jobs of the others must still be settled.
      if (!isTransient(error)) return await oneByOne(parts, 0);
      await postpone(parts, error, begunAt);
      return [];
    }
  }

  return async (free) => {
    // In an outage, a dequeue that fails must not take the endings with it.
    const onlySettles = outage.away && queues.some(({ endings }) => endings.due > 0);
    const { order, count, took } = planFor(onlySettles ? 0 : free);
    const parts = order.filter(({ endings }) => count > 0 || endings.due > 0).map(nextPart);
    const taken = await (multiQueue && parts.length > 1 ? together : oneByOne)(parts, count);
    if (taken.length > 0 || count > 0 && !outage.away) took(taken);
    return taken.length;
  };
}

/** The calls of a backend that are special cases of a more general one. */
import type { Ending, QueueBackend, Settlement } from "../contract.ts";
import type { MultiQueue } from "../multi-queue.ts";

/** `ack`, `requeue` and `fail`, from a call that applies any endings. */
export function settlingCalls(
  settle: (queue: string, endings: readonly Ending[]) => Promise<Settlement[]>,
): Pick<QueueBackend, "ack" | "requeue" | "fail"> {
  return {
    ack: (queue, receipts) => settle(queue, receipts.map((receipt) => ({ how: "ack", receipt }))),
    requeue: (queue, receipts, { counted = true, delayMs } = {}) => {
      const how = counted ? "requeue" : "release";
      return settle(queue, receipts.map((receipt) => ({ how, receipt, delayMs })));
    },
    fail: (queue, receipts, reason) =>
      settle(queue, receipts.map((receipt) => ({ how: "fail", receipt, reason }))),
  };
}

/** `settleAndDequeue` and `dequeue`, from the call for several queues. */
export function dequeuingCalls(
  several: MultiQueue["settleAndDequeue"],
): Pick<QueueBackend, "settleAndDequeue" | "dequeue"> {
  const settleAndDequeue: QueueBackend["settleAndDequeue"] = async (queue, endings, options) => {
    const { count = 1, onUnreadable } = options;
    return (await several([{ queue, endings, onUnreadable }], { ...options, count }))[0]!;
  };
  return {
    settleAndDequeue,
    dequeue: async (queue, options) => (await settleAndDequeue(queue, [], options)).deliveries,
  };
}

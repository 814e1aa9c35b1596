import { makeReceipt } from "../claims.ts";
import { assertEncoding } from "../encoding.ts";
import { assertId, assertQueueName } from "../names.ts";
import { payloadBytes } from "../payload.ts";
import { getSlot, setSlot } from "../state/state.ts";
import { type StoreContext, transact } from "../state/transaction.ts";
import type { EnqueueEntry, Receipt, Reference } from "../types.ts";
import { assertRegistered } from "./queues.ts";
import { delayFields } from "../delays.ts";

/**
 * Enqueues the entries in order, in one commit. A missing queue is created, or is `queue-not-found` with `existing`.
 */
export async function enqueueMany(
  context: StoreContext,
  queue: string,
  entries: readonly EnqueueEntry[],
  options: { existing?: boolean } = {},
): Promise<Receipt[]> {
  assertQueueName(queue);
  const prepared = entries.map(({ id, payload, encoding, notBefore }) => {
    assertId(id);
    assertEncoding(encoding);
    return {
      id,
      encoding,
      delay: delayFields(notBefore),
      bytes: payloadBytes(payload, context.limits.maxPayloadBytes),
    };
  });
  if (prepared.length === 0) return [];
  return await transact(context, (transaction) => {
    if (options.existing === true) assertRegistered(transaction.state, queue);
    transaction.change("bounded");
    return prepared.map(({ id, encoding, delay, bytes }, index) => {
      const { pending } = getSlot(transaction.state, queue, id);
      if (pending !== null) transaction.releaseObject(pending.object);
      const reference: Reference = {
        generation: context.platform.token(),
        object: transaction.addObject(bytes),
        seq: transaction.revision,
        attempts: 0,
        ...(index === 0 ? {} : { ordinal: index }),
        ...(encoding === undefined ? {} : { encoding }),
        ...delay,
      };
      setSlot(transaction.state, queue, id, { pending: reference });
      return makeReceipt(context.storeId, queue, id, reference, transaction.revision);
    });
  });
}

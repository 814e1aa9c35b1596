/** Lists, shows, retries and prunes dead letters. */
import { AgentqError } from "../../errors.ts";
import { makeClaim, makeReceipt, RETRY_STEP } from "../claims.ts";
import { assertEncoding } from "../encoding.ts";
import { readPayload, readState } from "../inspect.ts";
import { payloadBytes } from "../payload.ts";
import { type FailedRecord, getSlot, setFailed, setSlot, type StoreState } from "../state/state.ts";
import {
  readOrError,
  type StoreContext,
  transact,
  type Transaction,
} from "../state/transaction.ts";
import type { EnqueueEntry, FailedEntry, Receipt, Reference, ShownFailed } from "../types.ts";

type Rewrite = (letter: ShownFailed) => Pick<EnqueueEntry, "payload" | "encoding">;

export async function listFailed(context: StoreContext): Promise<FailedEntry[]> {
  return [...readState(context).failed].map(([failedId, record]) => ({ failedId, ...record }));
}

/** Dead letters with their payloads, all from one state, oldest first. */
export async function readFailed(
  context: StoreContext,
  { queue, limit = Infinity }: { queue?: string; limit?: number } = {},
): Promise<ShownFailed[]> {
  return readPayload(context, (state, read) =>
    [...state.failed]
      .filter(([, record]) => queue === undefined || record.queue === queue)
      .slice(0, limit)
      .map(([failedId, record]) => shown(state, failedId, record, read(record.object))));
}

export async function showFailed(
  context: StoreContext,
  failedId: string,
): Promise<ShownFailed> {
  return readPayload(context, (state, read) => {
    const record = requireFailed(state, failedId);
    return shown(state, failedId, record, read(record.object));
  });
}

function shown(
  state: StoreState,
  failedId: string,
  record: FailedRecord,
  payload: Uint8Array | AgentqError,
): ShownFailed {
  const reference = toReference(record, state.revision);
  const { queue, id } = record;
  const receipt = makeReceipt(state.storeId, queue, id, reference, state.revision);
  return { entry: { failedId, ...record }, claim: makeClaim(receipt, reference, payload) };
}

/**
 * Moves dead letters to the end of their queues in the order given, all or none. Each keeps its generation and restarts
 * at 0 attempts. `admit` is called under the lock with each letter and its payload, and throws to refuse.
 * `rewrite` returns the payload that replaces the letter's.
 * @throws `already-exists` if a message with the same ID is pending or claimed (`details.state`)
 */
export async function retryFailed(
  context: StoreContext,
  failedIds: readonly string[],
  admit?: (letter: ShownFailed) => void,
  rewrite?: Rewrite,
): Promise<Receipt[]> {
  const chosen = [...new Set(failedIds)];
  if (chosen.length === 0) return [];
  return await transact(context, (transaction) => {
    const { state, revision } = transaction;
    function rewritten(failedId: string, record: FailedRecord, rewrite: Rewrite): FailedRecord {
      const old = readOrError(transaction, record.object);
      const { payload, encoding } = rewrite(shown(state, failedId, record, old));
      assertEncoding(encoding);
      const object = transaction.addObject(payloadBytes(payload, context.limits.maxPayloadBytes));
      transaction.releaseObject(record.object);
      return { ...record, object, encoding };
    }

    if (admit !== undefined) {
      for (const failedId of chosen) {
        const record = requireFailed(state, failedId);
        admit(shown(state, failedId, record, readOrError(transaction, record.object)));
      }
    }
    return chosen.map((failedId, ordinal) => {
      const record = requireFailed(state, failedId);
      const { queue, id } = record;
      const slot = getSlot(state, queue, id);
      // Refuse a claimed ID too. The retried message would count as newer and supersede the claim if it were returned.
      const taken = slot.pending ? "pending" : slot.claimed ? "claimed" : null;
      if (taken !== null) {
        throw new AgentqError(
          "already-exists",
          `the dead letter ${failedId} can't be retried: a message ${queue}/${id} is ${taken}`,
          {
            hint: "Prune the dead letter, or wait until that message is done.",
            details: { failedId, state: taken },
          },
        );
      }
      const kept = rewrite ? rewritten(failedId, record, rewrite) : record;
      const reference = {
        ...toReference(kept, revision),
        deliveries: (record.deliveries ?? 0) + RETRY_STEP,
        ...(ordinal === 0 ? {} : { ordinal }),
      };
      transaction.change("bounded");
      setFailed(state, failedId, null);
      setSlot(state, queue, id, { pending: reference });
      return makeReceipt(state.storeId, queue, id, reference, revision);
    });
  });
}

/** Deletes the named dead letters, or all. If an ID does not exist, throws `not-found` and deletes nothing. */
export async function pruneFailed(
  context: StoreContext,
  failedIds?: readonly string[],
): Promise<number> {
  return await transact(context, (transaction) => {
    const chosen = [...new Set(failedIds ?? transaction.state.failed.keys())];
    chosen.forEach((failedId) => requireFailed(transaction.state, failedId));
    dropFailed(transaction, chosen);
    return chosen.length;
  });
}

/** Removes a queue's dead letters, or the named ones that exist, and returns their number. */
export async function pruneFailedOf(
  context: StoreContext,
  queue: string,
  failedIds?: readonly string[],
): Promise<number> {
  const named = failedIds === undefined ? null : new Set(failedIds);
  return await transact(context, (transaction) => {
    const chosen = failedOf(transaction.state, (of) => of === queue)
      .filter((failedId) => named === null || named.has(failedId));
    dropFailed(transaction, chosen);
    return chosen.length;
  });
}

/** The IDs of the dead letters whose queue satisfies `isOne`, oldest first. */
export function failedOf(state: StoreState, isOne: (queue: string) => boolean): string[] {
  return [...state.failed].filter(([, { queue }]) => isOne(queue)).map(([failedId]) => failedId);
}

/** Removes dead letters inside a transaction. They must exist. */
export function dropFailed(transaction: Transaction, failedIds: readonly string[]): void {
  for (const failedId of failedIds) {
    transaction.change();
    transaction.releaseObject(requireFailed(transaction.state, failedId).object);
    setFailed(transaction.state, failedId, null);
  }
}

function requireFailed(state: StoreState, failedId: string): FailedRecord {
  const record = state.failed.get(failedId);
  if (record !== undefined) return record;
  throw new AgentqError("not-found", `there is no dead letter ${JSON.stringify(failedId)}`, {
    details: { failedId },
  });
}

function toReference(record: FailedRecord, seq: string): Reference {
  const { generation, object, encoding, deliveries } = record;
  return {
    generation,
    object,
    seq,
    attempts: 0,
    ...(encoding === undefined ? {} : { encoding }),
    ...(deliveries === undefined ? {} : { deliveries }),
  };
}

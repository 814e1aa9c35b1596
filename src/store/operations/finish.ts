/** Ends a claim by acknowledging the message, returning it to the queue or making it a dead letter. */
import { AgentqError } from "../../errors.ts";
import { eachMessage, heldReference, makeReceipt } from "../claims.ts";
import { assertId, assertQueueName, freeFailedId } from "../names.ts";
import { getSlot, setFailed, setSlot } from "../state/state.ts";
import { type StoreContext, transact, type Transaction } from "../state/transaction.ts";
import type { FailedEntry, MessageInfo, Receipt, Reference, ReturnOutcome } from "../types.ts";
import { delayFields } from "../delays.ts";

/** Deletes the claimed messages, all or none. A newer pending generation of the same ID is not affected. */
export async function ack(context: StoreContext, receipts: readonly Receipt[]): Promise<void> {
  const unique = distinct(receipts);
  if (unique.length === 0) return;
  await transact(context, (transaction) => {
    const held = unique.map((receipt) => heldReference(transaction.state, receipt));
    unique.forEach((receipt, index) => dropHeld(transaction, receipt, held[index]!));
  });
}

/** Acknowledges one claim inside a transaction. */
export function dropHeld(transaction: Transaction, receipt: Receipt, held: Reference): void {
  transaction.change();
  transaction.releaseObject(held.object);
  setSlot(transaction.state, receipt.queue, receipt.id, { claimed: null });
}

/** Returns the claimed messages to the end of the queue, all or none, and increments their attempts. */
export async function requeue(
  context: StoreContext,
  receipts: readonly Receipt[],
): Promise<ReturnOutcome[]> {
  const unique = distinct(receipts);
  if (unique.length === 0) return [];
  return await transact(context, (transaction) => {
    const held = unique.map((receipt) => heldReference(transaction.state, receipt));
    return unique.map((receipt, index) => sendBack(transaction, receipt, held[index]!, index));
  });
}

/** Requeues one claim inside a transaction. `ordinal` orders it among the messages that the transaction requeues. */
export function sendBack(
  transaction: Transaction,
  receipt: Receipt,
  held: Reference,
  ordinal: number,
  notBefore?: number,
): ReturnOutcome {
  const { ordinal: _place, ...rest } = held;
  const reference: Reference = {
    ...rest,
    seq: transaction.revision,
    attempts: rest.attempts + 1,
    ...(ordinal === 0 ? {} : { ordinal }),
  };
  return giveBack(transaction, receipt.queue, receipt.id, reference, notBefore);
}

/** Returns claimed messages to their original position in the queue. */
export async function release(
  context: StoreContext,
  which: readonly Receipt[] | ((message: MessageInfo) => boolean),
  options: { countAttempt?: boolean; queue?: string; signal?: AbortSignal } = {},
): Promise<ReturnOutcome[]> {
  if (options.queue !== undefined) assertQueueName(options.queue);
  const more = options.countAttempt === true ? 1 : 0;
  return await transact(context, (transaction) => {
    const { state } = transaction;
    const chosen = typeof which === "function"
      ? [...eachMessage(state, options.queue)].filter((message) =>
        message.state === "claimed" && which(message)
      )
      : distinct(which).map((receipt) => ({
        queue: receipt.queue,
        id: receipt.id,
        reference: heldReference(state, receipt),
      }));
    return chosen.map(({ queue, id, reference }) =>
      giveBack(transaction, queue, id, { ...reference, attempts: reference.attempts + more })
    );
  }, options.signal);
}

/** Makes a claimed message pending again, or drops it if a newer generation is already pending. */
export function giveBack(
  transaction: Transaction,
  queue: string,
  id: string,
  claimed: Reference,
  notBefore?: number,
): ReturnOutcome {
  const { state, context, revision } = transaction;
  transaction.change();
  const { owner: _owner, ...reference } = claimed;
  const receipt = makeReceipt(context.storeId, queue, id, reference, revision);
  if (getSlot(state, queue, id).pending !== null) {
    transaction.releaseObject(reference.object);
    setSlot(state, queue, id, { claimed: null });
    return { receipt, outcome: "superseded" };
  }
  setSlot(state, queue, id, {
    claimed: null,
    pending: { ...reference, ...delayFields(notBefore) },
  });
  return { receipt, outcome: "pending" };
}

const MAX_REASON_LENGTH = 4096;

/**
 * Makes a claimed message a dead letter. `failedId` must be unused in all queues. Repeating the call with the same
 * receipt returns the existing entry, so it is safe to retry after a lost response.
 */
export async function quarantine(
  context: StoreContext,
  receipt: Receipt,
  options: { failedId?: string; reason: string },
): Promise<FailedEntry> {
  const failedId = options.failedId ?? receipt.id;
  assertId(failedId);
  return await transact(context, (transaction) => {
    const { state } = transaction;
    const existing = state.failed.get(failedId);
    if (
      existing !== undefined && existing.generation === receipt.generation &&
      existing.queue === receipt.queue && existing.id === receipt.id &&
      receipt.storeId === state.storeId
    ) {
      return { failedId, ...existing };
    }
    const held = heldReference(state, receipt);
    if (existing !== undefined) {
      throw new AgentqError(
        "already-exists",
        `the dead letter ${failedId} already exists (from ${existing.queue}/${existing.id})`,
        {
          hint: "Use another failed ID, or retry or prune the existing dead letter.",
          details: { failedId },
        },
      );
    }
    return quarantineHeld(transaction, receipt, held, { failedId, reason: options.reason });
  });
}

/** Quarantines one claim inside a transaction. A given `failedId` must be unused. With `untried`, the claim is no attempt. */
export function quarantineHeld(
  transaction: Transaction,
  receipt: Receipt,
  held: Reference,
  how: { failedId?: string; reason: string; untried?: boolean },
): FailedEntry {
  const entry = addDeadLetter(transaction, receipt, held, how);
  setSlot(transaction.state, receipt.queue, receipt.id, { claimed: null });
  return entry;
}

/** Adds a message to the failed index. The caller must remove it from its queue. */
export function addDeadLetter(
  transaction: Transaction,
  receipt: Pick<Receipt, "queue" | "id">,
  held: Reference,
  how: { failedId?: string; reason: string; untried?: boolean },
): FailedEntry {
  const { reason, untried } = how;
  const failedId = how.failedId ??
    freeFailedId(receipt.id, (id) => transaction.state.failed.has(id));
  const record = {
    queue: receipt.queue,
    id: receipt.id,
    generation: held.generation,
    object: held.object,
    reason: shortened(reason),
    // Readers add one for the attempt that failed.
    attempts: Math.max(0, held.attempts - (untried ? 1 : 0)),
    ...(held.encoding === undefined ? {} : { encoding: held.encoding }),
    ...(held.deliveries === undefined ? {} : { deliveries: held.deliveries }),
  };
  transaction.change();
  setFailed(transaction.state, failedId, record);
  return { failedId, ...record };
}

/** Truncates a long reason, such as a command's whole output, because every reason is stored in state.json. */
function shortened(reason: string): string {
  const text = reason.toWellFormed();
  return text.length <= MAX_REASON_LENGTH
    ? text
    : `${text.slice(0, MAX_REASON_LENGTH - 1).toWellFormed()}…`;
}

/** Removes duplicate receipts for the same claim. */
function distinct(receipts: readonly Receipt[]): Receipt[] {
  const seen = new Map<string, Receipt>();
  for (const receipt of receipts) {
    seen.set(JSON.stringify([receipt.queue, receipt.id, receipt.generation]), receipt);
  }
  return [...seen.values()];
}

/** Converts between claims and receipts, and checks that a caller still holds its claim. */
import { AgentqError } from "../errors.ts";
import { assertId, assertQueueName } from "./names.ts";
import { getSlot, type StoreState } from "./state/state.ts";
import type { Claim, Json, MessageInfo, Receipt, Reference, Revision } from "./types.ts";

/**
 * What the retry of a dead letter adds to its `deliveries`, which then holds both counts. A field of its own would make
 * the state unreadable for 0.17.
 */
export const RETRY_STEP = 1_000_000_000;

export function makeReceipt(
  storeId: string,
  queue: string,
  id: string,
  reference: Reference,
  revision: Revision,
): Receipt {
  const { generation, object, deliveries } = reference;
  const receipt = { storeId, queue, id, generation, object, revision };
  return deliveries === undefined ? receipt : { ...receipt, delivery: deliveries };
}

/**
 * Returns the claimed reference that matches the receipt's generation and, if the receipt has one, its delivery.
 * @throws `store-id-mismatch` for another store's receipt, `stale-generation` if the claim is no longer held
 */
export function heldReference(state: StoreState, receipt: Receipt): Reference {
  assertQueueName(receipt.queue);
  assertId(receipt.id);
  if (receipt.storeId !== state.storeId) {
    throw new AgentqError(
      "store-id-mismatch",
      `the receipt for ${receipt.queue}/${receipt.id} was issued by another store`,
      { hint: "Use the receipt with the store that issued it." },
    );
  }
  const { claimed } = getSlot(state, receipt.queue, receipt.id);
  if (claimed === null) throw stale(receipt, "the message is not claimed");
  if (claimed.generation !== receipt.generation) {
    throw stale(receipt, "a newer generation of the message is claimed");
  }
  if (receipt.delivery !== undefined && receipt.delivery !== (claimed.deliveries ?? 0)) {
    throw stale(receipt, "the message was recovered and delivered to another consumer");
  }
  return claimed;
}

export function stale(receipt: Receipt, why: string): AgentqError {
  return new AgentqError("stale-generation", `${receipt.queue}/${receipt.id}: ${why}`, {
    details: { queue: receipt.queue, id: receipt.id, generation: receipt.generation },
  });
}

/** Builds the claim that a caller receives. `payload` is the bytes, or the error that prevented reading them. */
export function makeClaim(
  receipt: Receipt,
  reference: Reference,
  payload: Uint8Array | AgentqError,
): Claim {
  const bytes = payload instanceof AgentqError ? null : payload;
  const unreadable = payload instanceof AgentqError ? payload : null;
  const { deliveries = 0 } = reference;
  const text = (): string => {
    if (bytes === null) throw unreadable;
    try {
      return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
    } catch (cause) {
      throw malformed(receipt, "isn't UTF-8", cause);
    }
  };
  return {
    receipt,
    attempts: reference.attempts,
    deliveries: deliveries % RETRY_STEP,
    retries: Math.floor(deliveries / RETRY_STEP),
    encoding: reference.encoding ?? null,
    owner: reference.owner ?? null,
    bytes,
    unreadable,
    text,
    json(): Json {
      const json = text();
      try {
        return JSON.parse(json);
      } catch (cause) {
        throw malformed(receipt, "isn't JSON", cause);
      }
    },
  };
}

function malformed(receipt: Receipt, what: string, cause: unknown): AgentqError {
  return new AgentqError(
    "payload-unreadable",
    `the payload of ${receipt.queue}/${receipt.id} ${what}`,
    {
      cause,
      details: { queue: receipt.queue, id: receipt.id, object: receipt.object },
    },
  );
}

/** Every message of a state, in no particular order. */
export function* eachMessage(state: StoreState, queue?: string): Generator<MessageInfo> {
  for (const [name, entry] of state.queues) {
    if (queue !== undefined && name !== queue) continue;
    for (const [id, slot] of entry.slots) {
      for (const where of ["claimed", "pending"] as const) {
        const reference = slot[where];
        if (reference === null) continue;
        const receipt = makeReceipt(state.storeId, name, id, reference, state.revision);
        yield { queue: name, id, state: where, reference, receipt };
      }
    }
  }
}

/**
 * Reads the store without the lock. `state.json` changes only by rename, so each read is a consistent snapshot.
 *
 * A state that this process has not seen before is synced before it is used, so a power failure cannot undo it.
 */
import { type AgentqError, isAgentqError } from "../errors.ts";
import { eachMessage, makeClaim, makeReceipt } from "./claims.ts";
import { assertId, assertQueueName } from "./names.ts";
import { oldestPending } from "./operations/claim.ts";
import { isReadFault, readObject } from "./payload.ts";
import { compareReferences, getSlot, type StoreState } from "./state/state.ts";
import { admit } from "./admission.ts";
import type { StoreContext } from "./state/transaction.ts";
import type {
  Claim,
  MessageFilter,
  MessageInfo,
  QueueCounts,
  Reference,
  StoreSnapshot,
  Token,
} from "./types.ts";
import { dueMessages } from "./delays.ts";

/** Validation fails if a writer renames state.json between two system calls, so it is tried up to this many times. */
const MAX_TRIES = 100;

/** Returns the current state. Callers must not change it or keep it across an `await`. */
export function readState(context: StoreContext): StoreState {
  for (let tries = 1;; tries++) {
    try {
      const { stateFile, bytes, state } = admit(context);
      context.trusted = { stateFile, bytes, state };
      return state;
    } catch (error) {
      if (!isAgentqError(error, "identity-changed") || tries === MAX_TRIES) throw error;
    }
  }
}

type PayloadReader = (object: Token) => Uint8Array | AgentqError;

/**
 * Calls `view` with the current state and a payload reader. If a concurrent transaction deletes a payload, it starts
 * again with the new state. Payloads that were already read are reused, because objects never change.
 */
export function readPayload<T>(
  context: StoreContext,
  view: (state: StoreState, read: PayloadReader) => T,
): T {
  const known = new Map<Token, Uint8Array>();
  for (let tries = 1;; tries++) {
    const state = readState(context);
    const { revision } = state;
    let unreadable = false;
    const result = view(state, (object) => {
      const before = known.get(object);
      if (before !== undefined) return before;
      try {
        const bytes = readObject(context, object);
        known.set(object, bytes);
        return bytes;
      } catch (error) {
        // Report a disk error for this payload only, so that the caller still sees the others.
        if (isReadFault(error)) return error as AgentqError;
        if (!isAgentqError(error, "payload-unreadable")) throw error;
        unreadable = true;
        return error;
      }
    });
    if (!unreadable || tries === MAX_TRIES) return result;
    if (readState(context).revision === revision) return result;
  }
}

/** Counts per queue, all from one state. */
export async function snapshot(context: StoreContext): Promise<StoreSnapshot> {
  const state = readState(context);
  const queues = new Map<string, QueueCounts>();
  for (const [name, { slots }] of state.queues) {
    let pending = 0;
    let processing = 0;
    for (const slot of slots.values()) {
      if (slot.pending !== null) pending++;
      if (slot.claimed !== null) processing++;
    }
    queues.set(name, { pending, processing, unacked: pending + processing });
  }
  return {
    storeId: state.storeId,
    revision: state.revision,
    queues,
    failed: state.failed.size,
  };
}

/** Unacknowledged messages in order, oldest first. */
export async function messages(
  context: StoreContext,
  filter: MessageFilter = {},
): Promise<MessageInfo[]> {
  return chosen(readState(context), filter);
}

/** Like {@link messages}, with the payloads, all from one state. */
export async function readMessages(
  context: StoreContext,
  filter: MessageFilter = {},
): Promise<{ message: MessageInfo; claim: Claim }[]> {
  return readPayload(context, (state, read) =>
    chosen(state, filter).map((message) => {
      const { receipt, reference } = message;
      return { message, claim: makeClaim(receipt, reference, read(reference.object)) };
    }));
}

function chosen(state: StoreState, filter: MessageFilter): MessageInfo[] {
  const found = [...eachMessage(state, filter.queue)]
    .filter((message) => filter.state === undefined || message.state === filter.state)
    .sort((a, b) => compareReferences(a.reference, b.reference));
  return filter.limit === undefined ? found : found.slice(0, filter.limit);
}

/** The oldest pending messages, or those named, with their payloads; changes nothing. */
export async function peek(
  context: StoreContext,
  queue: string,
  options: { count?: number; id?: string; ids?: readonly string[] } = {},
): Promise<Claim[]> {
  assertQueueName(queue);
  const ids = options.ids ?? (options.id === undefined ? null : [options.id]);
  const { count = 1 } = options;
  ids?.forEach(assertId);
  return readPayload(context, (state, read) => {
    const chosen: [string, Reference][] = ids === null
      ? [
        ...oldestPending(state, queue, count),
        ...dueMessages(context, state, queue).filter(([id]) =>
          getSlot(state, queue, id).claimed === null
        ),
      ].slice(0, Math.max(0, count))
      : ids.flatMap((id) => {
        const slot = getSlot(state, queue, id);
        const reference = slot.claimed ?? slot.pending;
        return reference === null ? [] : [[id, reference]];
      });
    return chosen.map(([id, reference]) => {
      const receipt = makeReceipt(state.storeId, queue, id, reference, state.revision);
      return makeClaim(receipt, reference, read(reference.object));
    });
  });
}

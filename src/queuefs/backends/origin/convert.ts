/** Converts stored queues to and from those in memory, where a message's `data` is a pointer to its payload's commit. */
import { Buffer } from "node:buffer";
import type { Oid } from "../../../git/types.ts";
import {
  append,
  type Claim,
  type Entry,
  newQueue,
  nextNumber,
  type Queue,
} from "../memory-queue.ts";
import type { StoredQueue } from "./format.ts";

export const toPointer = (oid: Oid): Uint8Array => Buffer.from(oid, "hex");
export const fromPointer = (data: Uint8Array): Oid => Buffer.from(data).toString("hex");

export function toQueues(stored: readonly StoredQueue[]): Map<string, Queue> {
  return new Map(stored.map(({ name, messages, failed }) => {
    const queue = newQueue();
    for (const { id, payload, attempts, dueAt, claim } of messages) {
      const data = toPointer(payload);
      if (claim === undefined) append(queue, { id, data }, attempts, dueAt);
      else {
        const entry = { id, data, attempts, seq: nextNumber(), gone: true };
        queue.processing.set(id, { ...claim, entry, grantedBoot: 0 });
      }
    }
    for (const { payload, ...letter } of failed) {
      queue.failed.set(letter.failedId, {
        ...letter,
        queue: name,
        data: toPointer(payload),
        raw: null,
      });
    }
    return [name, queue];
  }));
}

export function toStored(queues: ReadonlyMap<string, Queue>): StoredQueue[] {
  return [...queues].map(([name, { pending, processing, failed }]) => ({
    name,
    messages: [...pending.values(), ...[...processing.values()].map(({ entry }) => entry)]
      .sort((a, b) => a.seq - b.seq)
      .map((entry) => storedMessage(entry, processing.get(entry.id))),
    failed: [...failed.values()].map(({ id, data, attempts, failedId, reason, failedAt }) => (
      { id, payload: fromPointer(data!), attempts, failedId, reason, failedAt }
    )),
  }));
}

function storedMessage(
  entry: Entry,
  claim: Claim | undefined,
): StoredQueue["messages"][number] {
  const { id, data, attempts, dueAt } = entry;
  const stored = {
    id,
    payload: fromPointer(data),
    attempts,
    ...(dueAt !== undefined && { dueAt }),
  };
  if (claim?.entry !== entry) return stored;
  const { lease, owner, grantedWall, lengthMs } = claim;
  return { ...stored, claim: { lease, owner, grantedWall, lengthMs } };
}

/** Dequeues and settles v1 messages. They are handled one at a time, because v1 has no batch commit. */
import { AgentqError, isAgentqError } from "../../errors.ts";
import type { V1Queue } from "../../store/v1/adapter.ts";
import type { Delivery, DequeueOptions, Ending, Settlement } from "../contract.ts";
import { fromV1Payload } from "./v1-payload.ts";
import { UNREADABLE } from "../payload.ts";
import { toMessage } from "../message.ts";

const LEASE = "v1";

/** Dequeues up to `count` messages. Unreadable ones become dead letters. */
export async function take(
  queue: V1Queue,
  count: number,
  onUnreadable?: DequeueOptions["onUnreadable"],
): Promise<Delivery[]> {
  const deliveries: Delivery[] = [];
  // v1 cannot release a claim, so after an error the messages that were already claimed are still returned.
  const orTaken = async <T>(step: Promise<T>, failed: T): Promise<T> => {
    try {
      return await step;
    } catch (error) {
      if (deliveries.length === 0) throw error;
      return failed;
    }
  };
  while (deliveries.length < count) {
    const want = count - deliveries.length;
    const claims = await orTaken(queue.claim({ count: want }), []);
    const unreadable: string[] = [];
    for (const { id, payload } of claims) {
      const data = payload === undefined ? null : fromV1Payload(payload);
      if (data === null) unreadable.push(id);
      else deliveries.push(toMessage({ id, data, lease: LEASE, attempts: 0 }));
    }
    for (const id of unreadable) {
      await orTaken(queue.fail(id).then(() => onUnreadable?.(id, UNREADABLE)), undefined);
    }
    if (claims.length < want) break;
  }
  return deliveries;
}

/** Acks or fails each message. If any is locked, settles the rest and throws `store-locked` with `details.done`. */
export async function settle(
  queue: V1Queue,
  endings: readonly Pick<Ending, "how" | "receipt">[],
): Promise<Settlement[]> {
  const settlements: Settlement[] = [];
  const done: string[] = [];
  let locked: AgentqError | undefined;
  for (const { how, receipt } of endings) {
    const { id } = receipt;
    const current = (!("lease" in receipt) || receipt.lease === LEASE) &&
      queue.processing().includes(id);
    try {
      if (current) {
        await (how === "ack" ? queue.ack(id) : queue.fail(id));
        done.push(id);
      }
      settlements.push(current ? "done" : "stale");
    } catch (error) {
      if (isAgentqError(error, "store-locked")) locked ??= error;
      else if (!isAgentqError(error, "stale-generation", "name-invalid", "not-found")) throw error;
      settlements.push("stale");
    }
  }
  if (locked === undefined) return settlements;
  const { code, message, hint, details } = locked;
  const others = done.length === 0 ? "" : `; settled: ${done.length} of ${endings.length}`;
  throw new AgentqError(code, message + others, { hint, details: { ...details, done } });
}

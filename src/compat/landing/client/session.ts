import type { Context } from "../../../landing/call/context.ts";
import { type Queue, readSnapshot } from "../../../landing/chain/snapshot.ts";
import { readControl } from "../../../landing/lease/control.ts";

export * from "../../../landing/call/session.ts";

/** True if the ticket is cancelled but has no result yet. False if the origin is unreachable. */
export async function isToBeCancelled(
  { signal }: Context,
  queue: Queue,
  ticket: number,
): Promise<boolean> {
  try {
    const now = await readSnapshot(queue, signal);
    return (await readControl(queue, now.lock, signal)).cancelled.includes(ticket);
  } catch {
    signal.throwIfAborted();
    return false;
  }
}

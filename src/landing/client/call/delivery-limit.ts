/** Keeps the deliveries of one `wait` to its timeout. An interrupted push stays in the outbox, and gets only one ticket. */
import { AgentqError } from "../../../errors.ts";
import { systemClock } from "../../../platform/clock.ts";
import { type DeliveryLimit, derive } from "./context.ts";

/** The least time that a delivery gets, so that `--wait-timeout 0` still delivers to a healthy origin. */
const GRACE_MS = 5000;
const MAX_TIMER_MS = 2 ** 31 - 1;

/** @param deadline on the monotonic clock */
export function createDeliveryLimit(deadline: number): DeliveryLimit {
  const timeUp = new AbortController();
  const msLeft = (): number =>
    timeUp.signal.aborted ? 0 : Math.max(GRACE_MS, deadline - systemClock.monotonic());
  return {
    msLeft,
    async run(context, deliver) {
      const signal = AbortSignal.any([context.signal, timeUp.signal]);
      const timer = setTimeout(() => timeUp.abort(), Math.min(msLeft(), MAX_TIMER_MS));
      try {
        signal.throwIfAborted();
        return await deliver(derive(context, { signal }));
      } catch (cause) {
        if (context.signal.aborted || !timeUp.signal.aborted) throw cause;
        const message = "--wait-timeout passed before the origin confirmed the delivery";
        throw new AgentqError("push-unknown", message, { cause });
      } finally {
        clearTimeout(timer);
      }
    },
  };
}

/** Keeps the deliveries of one `wait` to its timeout. An interrupted push stays in the outbox, and gets only one ticket. */
import { AgentqError } from "../../../errors.ts";
import { systemClock } from "../../../platform/clock.ts";

/** The least time that a delivery gets, so that `--wait-timeout 0` still delivers to a healthy origin. */
const GRACE_MS = 5000;
const MAX_TIMER_MS = 2 ** 31 - 1;

export interface DeliveryLimit {
  /** How long a delivery that starts now may take. It is 0 once one has run out of time. */
  msLeft(): number;
  /**
   * Runs `deliver` with a copy of the context, whose signal also aborts when the time is up.
   * @throws `push-unknown` if the time is up
   */
  run<C extends { readonly signal: AbortSignal }, T>(
    context: C,
    deliver: (limited: C) => Promise<T>,
  ): Promise<T>;
}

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
        return await deliver(Object.assign(Object.create(context), { signal }));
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

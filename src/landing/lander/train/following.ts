/** The `submit` of a repair or a resolution queues the tasks above it a moment later. A run begun in between lacks them. */
import { taskNumberOf } from "../../queue/chain/task-names.ts";
import type { Train } from "./train.ts";

/** The share of a check for which a run waits for them, and the most in milliseconds. */
const PATIENCE = { share: 1 / 6, ms: 10_000 };

/** Whether a run that ends with the ticket `last` should wait for those tasks. */
export function awaitsStack({ places }: Train, last: number, now: number, passMs: number): boolean {
  const tickets = places.map(({ ticket }) => ticket.message);
  const { follows, submittedAt = 0 } = tickets.find(({ ticket }) => ticket === last)?.agentq ?? {};
  const age = now - submittedAt;
  if (!follows || age < 0 || age >= Math.min(PATIENCE.ms, passMs * PATIENCE.share)) return false;
  return places.filter((place) => !("car" in place)).some(({ ticket: { message } }) =>
    taskNumberOf(message) !== follows.first &&
    message.agentq?.after?.some(({ ticket }) =>
      ticket === follows.first || ticket === follows.last
    ) &&
    !tickets.some((one) => one.ticket > last && taskNumberOf(one) === taskNumberOf(message))
  );
}

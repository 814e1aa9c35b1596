/** Cancels one ticket, as the commands do for several. */
import assert from "node:assert/strict";
import { requestCancels } from "../../src/landing/queue/lease/operator.ts";

export async function requestCancel(queue, snapshot, ticket, options) {
  return (await requestCancels(queue, snapshot, [ticket], options)).outcomes.get(ticket);
}

/** Returns the ticket's result if it already has one. The host must not be landing it. */
export async function cancelTicket(queue, snapshot, ticket, options) {
  const outcome = await requestCancel(queue, snapshot, ticket, options);
  assert.notEqual(outcome, "announced");
  return outcome === "cancelled" ? null : outcome;
}

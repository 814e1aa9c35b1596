/** Makes the stamp that a message carries from its enqueue until it leaves the backend. */
import { randomUUID } from "node:crypto";
import type { Stamp } from "./contract.ts";

export function newStamp(): Stamp {
  return { token: randomUUID().replaceAll("-", "") };
}

/** Picks the stamp from a message or a stored record, and leaves out the fields that have no value. */
export function stampOf({ token, manualRetries }: Stamp): Stamp {
  return { ...(token && { token }), ...(manualRetries && { manualRetries }) };
}

/** The stamp of a dead letter that returns to its queue. */
export function retriedStamp({ token, manualRetries = 0 }: Stamp): Stamp {
  return stampOf({ token, manualRetries: manualRetries + 1 });
}

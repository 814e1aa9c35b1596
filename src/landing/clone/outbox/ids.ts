/** Random ids. */
import { Buffer } from "node:buffer";

/** A random id for one submission. It makes enqueueing idempotent. */
export function submissionId(): string {
  return randomHex(16);
}

/** Uses the global `crypto`, because loading node:crypto adds milliseconds to startup. */
export function randomHex(bytes: number): string {
  return Buffer.from(crypto.getRandomValues(new Uint8Array(bytes))).toString("hex");
}

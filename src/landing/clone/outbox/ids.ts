/** Random ids. */
import { randomBytes } from "../../../platform/hash.ts";

/** A random id for one submission. It makes enqueueing idempotent. */
export function submissionId(): string {
  return randomBytes(16).toString("hex");
}

/** The limits of the job queues in one origin. Every push carries the list of all queues and messages. */
import { AgentqError } from "../../../errors.ts";

/** Messages and dead letters, in all queues together. */
const MAX_MESSAGES = 1000;
const MAX_QUEUES = 1000;
export const MAX_PAYLOAD_BYTES = 64 * 1024;
/** The characters that a dead letter keeps of its reason. */
export const MAX_REASON = 200;

export const USE_REDIS = "use Redis with --backend redis://HOST";

function check(count: number, limit: number, what: string, remedy: string): void {
  if (count <= limit) return;
  throw new AgentqError("limit-exceeded", `an origin holds at most ${what}`, {
    hint: `Nothing was changed. ${remedy}, or ${USE_REDIS}.`,
    details: { limit },
  });
}

/** @throws `limit-exceeded` */
export function checkMessageCount(count: number): void {
  const remedy = "Enqueue fewer at a time, prune the dead letters";
  check(count, MAX_MESSAGES, `${MAX_MESSAGES} messages and dead letters`, remedy);
}

/** @throws `limit-exceeded` */
export function checkQueueCount(count: number): void {
  check(count, MAX_QUEUES, `${MAX_QUEUES} job queues`, "Remove a queue");
}

/** @throws `limit-exceeded` */
export function checkPayloadSize(bytes: number): void {
  const remedy = "Land the data as a file and enqueue its name";
  check(bytes, MAX_PAYLOAD_BYTES, `${MAX_PAYLOAD_BYTES / 1024} KiB in a message`, remedy);
}

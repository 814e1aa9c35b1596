/** Where a queue's runs are recorded. `status` looks there without loading the run store. */
import { join } from "node:path";
import { hash } from "../../../platform/hash.ts";

/** Identifies a queue among those that share a state directory. */
export const queueKey = (url: string, lockRef?: string): string => JSON.stringify([url, lockRef]);

export const runsDirectory = (state: string, queue: string): string =>
  join(state, "runs", "queues", hash("sha256", queue).slice(0, 16));

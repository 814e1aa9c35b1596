/** The directory where `queue work` stores its counters for `queue metrics`. */
import type { QueueBackend } from "../../../src/queuefs/contract.ts";
import { metricsDirectory } from "../../../src/queuefs/metrics-files.ts";
import type { Context } from "../../context.ts";
import { optionalState } from "./common.ts";

/** Returns the directory of a queue's worker counters, or null if there is no state directory. */
export function countersOf(
  context: Context,
  backend: QueueBackend,
  queue: string,
): string | null {
  const state = optionalState(context);
  return state === undefined ? null : metricsDirectory(state, backend.identity(), queue);
}

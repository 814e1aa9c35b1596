/** Finds the stores that have a queue. It writes nothing. */
import { existsSync } from "node:fs";
import { isAgentqError } from "../errors.ts";
import { openBackend } from "./open.ts";

/** Includes removed queues that have left dead letters. */
export async function queuesIn(root: string, signal: AbortSignal): Promise<string[]> {
  if (!existsSync(root)) return [];
  try {
    const store = await openBackend(`store:${root}`, { signal });
    return [...await store.list(), ...await store.failed.left?.() ?? []];
  } catch (error) {
    if (isAgentqError(error, "backend-missing")) return [];
    throw error;
  }
}

/** The stores that have one of the queues, or else those with a queue below one. */
export async function holdersOf(
  stores: readonly string[],
  queues: readonly string[],
  signal: AbortSignal,
): Promise<string[]> {
  const exact: string[] = [];
  const below: string[] = [];
  for (const root of stores) {
    // A damaged store must not hold up a queue of the first one.
    const names: string[] = await queuesIn(root, signal)
      .catch((error) => exact[0] === stores[0] ? [] : Promise.reject(error));
    if (queues.some((queue) => names.includes(queue))) exact.push(root);
    if (queues.some((queue) => names.some((name) => name.startsWith(`${queue}/`)))) {
      below.push(root);
    }
  }
  return exact.length > 0 ? exact : below;
}

/** Replaces the ref's history with one that has only the current payloads. Claims and marks stay, so workers go on. */
import { AgentqError, isAgentqError } from "../../../errors.ts";
import type { Origin } from "../../../git/types.ts";
import type { Transact } from "./chain.ts";
import { readPayloads, writePayload } from "./payloads.ts";

/** Returns the number of old payloads. @throws `purge-refused` */
export function purgeHistory(
  origin: Origin,
  transact: Transact,
  apply: boolean,
  signal?: AbortSignal,
): Promise<number> {
  return transact(async (contents, commits) => {
    const queues = structuredClone(contents.queues);
    const kept = queues.flatMap(({ messages, failed }) => [...messages, ...failed]);
    const result = contents.payloads - kept.length;
    if (!apply || result === 0) return { contents, result };
    const payloads = await readPayloads(origin, kept.map(({ payload }) => payload), signal);
    commits.dropHistory();
    for (const [index, message] of kept.entries()) {
      message.payload = writePayload(commits, payloads[index]!);
    }
    return { contents: { payloads: kept.length, queues }, result };
  }, signal).catch((cause) => {
    if (!isAgentqError(cause, "backend-denied")) throw cause;
    throw new AgentqError(
      "purge-refused",
      `the old jobs were not purged, because ${cause.message}`,
      {
        cause,
        hint:
          "Ask the origin's administrator to allow forced updates of that ref, and run this command again.",
      },
    );
  });
}

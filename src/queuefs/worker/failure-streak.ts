/** Tells a broken worker from a bad job: only the former fails one different job after another. */
import { AgentqError } from "../../errors.ts";

export interface FailureStreak {
  succeeded(): void;
  /** The same id in another queue is a different job. */
  failed(id: string, queue: string): void;
}

/** Calls `stop` once `limit` different jobs have failed without a success between them. */
export function createFailureStreak(
  limit: number | undefined,
  stop: (error: AgentqError) => void,
): FailureStreak {
  const ids = new Map<string, string>();
  return {
    succeeded: () => ids.clear(),
    failed(id, queue) {
      if (limit === undefined || ids.set(`${queue} ${id}`, id).size < limit) return;
      const why = limit === 1 ? "a job failed" : `${limit} different jobs failed in a row`;
      const details = { ids: [...ids.values()] };
      stop(new AgentqError("too-many-failures", `the worker stopped because ${why}`, { details }));
    },
  };
}

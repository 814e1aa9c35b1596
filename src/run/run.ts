/** What the jobs of one run share. */
import type { ClientOptions } from "../landing/client/call/options.ts";
import type { QueueBackend } from "../queuefs/contract.ts";
import type { Cache } from "./cache.ts";
import type { Deferrals } from "./deferral.ts";
import type { RunOptions } from "./options.ts";
import type { Records } from "./records.ts";
import type { Source, UseClient } from "./source.ts";

export interface Run {
  readonly backend: QueueBackend;
  readonly queues: readonly string[];
  readonly argv: readonly string[];
  readonly options: RunOptions;
  readonly beganAt: number;
  readonly source: Source;
  readonly cache: Cache;
  readonly records: Records;
  readonly deferrals: Deferrals;
  /** They select the landing queue. */
  readonly clientOptions: ClientOptions;
  /** Calls a client without a work tree. It goes on working after the run is stopped. */
  readonly use: UseClient;
  /** The jobs that were waiting at the start, or have been delivered since, by `labelOf`. */
  readonly seen: Map<string, SeenJob>;
}

export interface SeenJob {
  readonly queue: string;
  readonly id: string;
  readonly token?: string | undefined;
  /** Why it is unfinished. */
  readonly reason?: string;
}

/** An id is unique only within its queue. */
export const labelOf = ({ queue, id }: Pick<SeenJob, "queue" | "id">): string => `${queue} ${id}`;

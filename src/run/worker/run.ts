/** What the jobs of one run share. */
import type { ClientOptions } from "../../landing/client/call/options.ts";
import type { QueueBackend } from "../../queuefs/contract.ts";
import type { Blame } from "../rules/blame.ts";
import type { Cache } from "../clone/cache.ts";
import type { Deferrals } from "./deferral.ts";
import type { RunOptions } from "./options.ts";
import type { Records } from "./records.ts";
import type { Source, UseClient } from "../clone/source.ts";
import type { Starts } from "./starts.ts";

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
  readonly blame: Blame;
  /** Takes no further job, and ends the run after those that it holds. `why` completes "the run ends, because". */
  drain(why: string): void;
  /** They select the landing queue. */
  readonly clientOptions: ClientOptions;
  /** Calls a client without a work tree. It goes on working after the run is stopped. */
  readonly use: UseClient;
  readonly starts: Starts;
  /** The jobs that were waiting at the start, or have been delivered since, by `labelOf`. */
  readonly seen: Map<string, SeenJob>;
}

export interface SeenJob {
  readonly queue: string;
  readonly id: string;
  readonly token?: string | undefined;
  /** Why it is unfinished. */
  readonly reason?: string | null;
}

/** An id is unique only within its queue. */
export const labelOf = ({ queue, id }: Pick<SeenJob, "queue" | "id">): string => `${queue} ${id}`;

/** What the jobs of one run share. */
import type { ClientOptions } from "../../landing/client/call/options.ts";
import type { TaskStatusDocument } from "../../landing/client/commands/presentation.ts";
import type { DeadLetter, QueueBackend, UnackedMessage } from "../../queuefs/contract.ts";
import type { Adapter } from "./adapter.ts";
import type { Cache } from "./cache.ts";
import type { Source } from "./source.ts";
import type { Landing } from "./landing.ts";
import type { History, JobLanding } from "../rules/history.ts";
import type { Verdict } from "../rules/list.ts";
import type { Start } from "../rules/limit.ts";
import type { ListItem, RunOptions } from "./options.ts";
import { type JobName, type JobRecord, recordsIn, type Target } from "./records.ts";
import type { Starts } from "./starts.ts";
import type { Waiting } from "./waiting.ts";
import { isAgentqError } from "../../errors.ts";
import { asJobLetter, type JobLetter } from "./letters.ts";

export interface Queues {
  readonly backend: QueueBackend;
  readonly queues: readonly string[];
}

export interface Listed extends ListItem {
  readonly title: string;
  readonly wording: string;
  /** Its place in the list, counted from 0. */
  readonly index: number;
  readonly verdict: Verdict;
  /** The token of its message before this run. That message may have an earlier text. */
  readonly token: string | undefined;
  /** The task that it had before this run. */
  readonly task: TaskStatusDocument | undefined;
  /** The commits with its id, or else those of a job with its title. */
  readonly landing: JobLanding | undefined;
}

/** What a run knows before it takes a job. */
export interface Ground extends Queues {
  readonly source: Source;
  readonly target: Target;
  readonly cache: Cache;
  /** They select the landing queue. */
  readonly clientOptions: ClientOptions;
  /** It goes on working after the run is stopped. */
  readonly landing: Landing;
  readonly approvalMs: number;
}

export interface Run extends Ground {
  readonly adapter: Adapter;
  readonly options: RunOptions;
  readonly beganAt: number;
  /** The jobs of the option `list`, by their ids. */
  readonly listed: ReadonlyMap<string, Listed>;
  /** The jobs on the branch when the run began. It is null without a list. */
  readonly history: History | null;
  readonly waiting: Waiting;
  /** The starts from which rules/limit.ts recognizes a usage limit. */
  readonly night: Start[];
  /** Takes no further job, and ends the run after those that it holds. `why` completes "the run ends, because". */
  drain(why: string): void;
  readonly starts: Starts;
  /** The jobs that were waiting at the start, or have been delivered since, by `labelOf`. */
  readonly seen: Map<string, JobName & { readonly token?: string | undefined }>;
}

export type Message = UnackedMessage & { readonly queue: string };

export async function messagesOf({ backend, queues }: Queues): Promise<Message[]> {
  const lists = [];
  // A job whose priority is raised moves to an earlier queue, so those are read last.
  for (const queue of queues.toReversed()) {
    lists.unshift((await backend.messages(queue)).map((one) => ({ ...one, queue })));
  }
  return lists.flat();
}

export const lettersOf = async ({ backend, queues }: Queues): Promise<JobLetter[]> =>
  (await Promise.all(queues.map((queue) => backend.failed.list(queue)))).flat().map(asJobLetter);

/** Returns dead letters to their queues, unless another machine has been quicker. */
export async function retryLetters({ backend }: Queues, letters: DeadLetter[]): Promise<void> {
  for (const { queue, failedId } of letters) {
    await backend.failed.retry(queue, [failedId]).catch((error) => {
      if (!isAgentqError(error, "already-exists", "message-not-found")) throw error;
    });
  }
}

export const recordsOf = (run: Queues & Pick<Run, "source">): JobRecord[] =>
  recordsIn([run.source.directory])
    .filter(({ backend, queue }) =>
      backend === run.backend.identity() && run.queues.includes(queue)
    );

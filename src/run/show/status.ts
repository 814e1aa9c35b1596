/** `run --status`: each job of some queues, from the backend and this machine's records. It changes nothing. */
import { join } from "node:path";
import * as z from "zod/mini";
import { AgentqError } from "../../errors.ts";
import { namesIn } from "../../git/files.ts";
import {
  createContext,
  repositoryOpener,
  type Settings,
} from "../../landing/client/call/context.ts";
import { clientOptions, text, validate } from "../../landing/client/call/options.ts";
import { openClient } from "../../landing/client/commands/mod.ts";
import { groupBy } from "../../platform/group-by.ts";
import { checkArgument } from "../../queuefs/arguments.ts";
import type { DeadLetter, QueueBackend, UnackedMessage } from "../../queuefs/contract.ts";
import { checkQueueList, quoted } from "../../queuefs/names.ts";
import { withoutSecrets } from "../../secrets/redactor.ts";
import { hasLanded } from "../rules/decide.ts";
import { isMessageOf, listRecords } from "../worker/records.ts";
import { type KnownJob, reportOf } from "./report.ts";
import type { Fate, JobReport, RunDocument } from "./schema.ts";
import { SILENT } from "../clone/source.ts";
import { fate, fateOfTask, isGood } from "./summary.ts";

export interface RunStatusOptions extends Settings {
  /** Lists only the jobs with this id, or else those whose id begins so. */
  readonly id?: string | undefined;
  readonly signal?: AbortSignal | undefined;
}

type Message = UnackedMessage & { readonly queue: string };

const statusOptions = z.strictObject({ ...clientOptions.shape, id: z.optional(text) });

const GONE = "it has left its queue, and no worker of this machine saw it land";

/** The jobs whose records are in these directories, oldest first. */
export const knownJobs = (directories: readonly string[]): KnownJob[] =>
  directories.flatMap((directory) =>
    listRecords(directory).flatMap((record) => record ? { record, directory } : [])
  ).sort((a, b) => a.record.startedAt - b.record.startedAt);

/** The jobs that have ended come first, and then those that are still in their queues. */
async function reportsOf(
  backend: QueueBackend,
  queues: readonly string[],
  all: readonly KnownJob[],
): Promise<JobReport[]> {
  const known = all.filter(({ record }) =>
    record.backend === backend.identity() && queues.includes(record.queue)
  );
  const messages: Message[] = [];
  const letters: DeadLetter[] = [];
  for (const queue of queues) {
    messages.push(...(await backend.messages(queue)).map((one) => ({ ...one, queue })));
    letters.push(...await backend.failed.list(queue));
  }
  const byId = groupBy(known, ({ record }) => record.id);
  const knownOf = (one: Message | DeadLetter): KnownJob | undefined =>
    byId.get(one.id)?.findLast(({ record }) => isMessageOf(record)(one));
  const inBackend = new Set([...messages, ...letters].map(knownOf));

  const gone = known.filter((job) => !inBackend.has(job)).map((job) => {
    const { ending, task } = job.record;
    const stands = ending !== null && ending.fate.outcome !== "dead-letter";
    const now = stands ? ending.fate : fate("removed", { task, reason: GONE });
    return reportOf(job.record, now, job, undefined);
  });
  const failed = letters.map((letter) => {
    const job = knownOf(letter);
    // Another machine may have worked on a later retry.
    const isLatest = job?.record.manualRetries === (letter.manualRetries ?? 0);
    const recorded: Fate | undefined = isLatest ? job.record.ending?.fate : undefined;
    const reason = withoutSecrets(letter.reason);
    return reportOf(letter, recorded ?? fate("dead-letter", { reason }), job, letter);
  });
  const open = messages.map((message) => {
    const job = knownOf(message);
    const reason = message.state === "pending" ? job?.record.reason ?? null : null;
    return reportOf(message, fate("unfinished", { reason }), job, undefined);
  });
  return [...[...gone, ...failed].sort((a, b) => (a.endedAt ?? 0) - (b.endedAt ?? 0)), ...open];
}

/** The table cuts a long id, and ends it with an ellipsis. */
function named(jobs: readonly JobReport[], id: string): JobReport[] {
  const exact = jobs.filter((job) => job.id === id);
  return exact.length > 0 ? exact : jobs.filter((job) => job.id.startsWith(id.replace(/…$/, "")));
}

/** A person may have approved the task since, or another machine may have finished the job. */
async function withLanding(job: JobReport, settings: RunStatusOptions): Promise<JobReport> {
  if (job.task === null || job.outcome !== "approval" && job.reason !== GONE) return job;
  const client = await openClient(settings);
  // Without the origin, the record stands.
  const task = await client.task({ key: job.id }).catch(() => null).finally(client.close);
  return task?.number === job.task && hasLanded(task) ? { ...job, ...fateOfTask(task, 0) } : job;
}

/**
 * Says how far each job of the queues has come, during a run or after it, as `agentq run --status` does.
 * Of the jobs that have left their queue, it knows those that this machine has worked on in the last week.
 *
 * @example
 * ```ts
 * import { openBackend, runStatus } from "agentq";
 *
 * const backend = await openBackend("sqlite:jobs.db");
 * const { jobs } = await runStatus(backend, "night");
 * for (const { id, outcome, log } of jobs) console.log(id, outcome, log);
 * await backend.close();
 * ```
 * @throws `usage`, `queue-not-found`, and `message-not-found` if no job has the `id`
 */
export async function runStatus(
  backend: QueueBackend,
  queue: string | readonly string[],
  options: RunStatusOptions = {},
): Promise<RunDocument> {
  checkArgument("backend", backend);
  validate(statusOptions, options, "options");
  const { id, ...settings } = options;
  const queues = checkQueueList([queue].flat());
  const opener = repositoryOpener(options.repo);
  try {
    const context = createContext(settings, opener, new AbortController().signal, SILENT);
    const root = join(context.stateDirectory, "jobs");
    const known = knownJobs(namesIn(root).map((name) => join(root, name)));
    const all = await reportsOf(backend, queues, known);
    const jobs: JobReport[] = [];
    for (const job of id === undefined ? all : named(all, id)) {
      jobs.push(await withLanding(job, settings));
    }
    if (id !== undefined && jobs.length === 0) {
      throw new AgentqError("message-not-found", `there is no job ${quoted(id)}`, {
        hint: "Leave out the id to list all jobs.",
      });
    }
    return { schema: "agentq.run/1", ok: jobs.every(isGood), jobs };
  } finally {
    opener.close();
  }
}

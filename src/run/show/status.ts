/** `run --status`: each job of some queues. It changes nothing. */
import * as z from "zod/mini";
import { AgentqError } from "../../errors.ts";
import type { Settings } from "../../landing/client/call/context.ts";
import { clientOptions, text, validate } from "../../landing/client/call/options.ts";
import { groupBy } from "../../platform/group-by.ts";
import { checkArgument } from "../../queuefs/arguments.ts";
import type { QueueBackend } from "../../queuefs/contract.ts";
import { checkQueueList, quoted } from "../../queuefs/names.ts";
import { KEPT_MS } from "../base/logs.ts";
import { withContext } from "../base/source.ts";
import { withLanding } from "../base/landing.ts";
import { recordsOfQueues } from "../base/records.ts";
import { addTasks, type Entry, latestOf, listJobs } from "./listing.ts";
import { matchingJobs } from "./matching-jobs.ts";
import { documentOf, reportsOf } from "./report.ts";
import type { JobReport, RunDocument } from "../rules/document.ts";
import { readHistoryIn } from "../list/history.ts";

export interface RunStatusOptions extends Settings {
  /** Lists only the jobs with this id, or else those whose id begins so, or else those whose title has these words. */
  readonly id?: string | undefined;
  readonly signal?: AbortSignal | undefined;
}

const statusOptions = z.strictObject({ ...clientOptions.shape, id: z.optional(text) });

const ORIGIN_TIMEOUT_MS = 15_000;

/** Reads one listing of tasks for each landing queue. Where that fails, the records stand. */
export async function addTasksOfTargets(
  settings: RunStatusOptions,
  entries: readonly Entry[],
): Promise<void> {
  const usual = entries.findLast(({ record }) => record?.target)?.record?.target;
  const targetOf = ({ record }: Entry) => (record ? record.target : usual) ?? {};
  const signal = AbortSignal.any(
    [AbortSignal.timeout(ORIGIN_TIMEOUT_MS), settings.signal ?? []].flat(),
  );
  for (const [, some] of groupBy(entries, (entry) => JSON.stringify(targetOf(entry)))) {
    const since = some.reduce(
      (time, { record, letter }) => Math.min(time, record?.startedAt ?? letter?.failedAt ?? time),
      Date.now(),
    );
    await withLanding(
      { ...settings, signal },
      targetOf(some[0]!),
      async (landing, context) => {
        await addTasks(landing, some, Math.max(since, Date.now() - 2 * KEPT_MS));
        const landed = some.filter(({ task }) => task?.landed);
        if (landed.length === 0) return;
        const { withReverts } = await readHistoryIn(context, landed[0]!.task!.branch);
        for (const entry of landed) entry.task = withReverts(entry.task!);
      },
    ).catch(() => settings.signal?.throwIfAborted());
  }
}

function named(jobs: readonly JobReport[], name: string): JobReport[] {
  const found = matchingJobs(jobs, name, { isWhole: false });
  if (found.length > 0) return found;
  throw new AgentqError("message-not-found", `there is no job ${quoted(name)}`, {
    hint: "Leave out the id to list all jobs.",
  });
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
  const state = await withContext(settings, ({ stateDirectory }) => stateDirectory);
  const records = recordsOfQueues(state, backend, queues);
  const all = latestOf(await listJobs({ backend, queues }, records));
  await addTasksOfTargets(
    settings,
    all.filter(({ place }) => place !== "pending" && place !== "here"),
  );
  const jobs = reportsOf(all);
  return documentOf(id === undefined ? jobs : named(jobs, id));
}

/** Gives `status` and `report` the jobs that this machine has run for their branch. */
import { join } from "node:path";
import process from "node:process";
import { spell } from "../advice/spell.ts";
import { isAgentqError } from "../errors.ts";
import type { Context } from "../landing/client/call/context.ts";
import type { JobRow } from "../landing/reports/jobs.ts";
import { groupBy } from "../platform/group-by.ts";
import type { DeadLetter } from "../queuefs/contract.ts";
import { openBackend } from "../queuefs/open.ts";
import { MARK } from "./processes.ts";
import { isMessageOf, isUnanswered, type JobRecord } from "./records.ts";
import { type KnownJob, reportOf, stateOf } from "./report.ts";
import { directoryOf, sourceOf } from "./source.ts";
import { knownJobs } from "./status.ts";
import { fate } from "./summary.ts";

/** Returns the dead letters of these records' queues in one backend, or null if it cannot be read. */
async function lettersOf(
  context: Context,
  records: readonly JobRecord[],
): Promise<DeadLetter[] | null> {
  const { namespace, signal, stateDirectory } = context;
  const repository = context.repositoryOrNull();
  const ifMissing = (error: unknown): [] | null =>
    isAgentqError(error, "backend-missing", "queue-not-found") ? [] : null;
  try {
    const options = { namespace, signal, stateDirectory, repository };
    const backend = await openBackend(records[0]!.address, options);
    try {
      const queues = new Set(records.map(({ queue }) => queue));
      const lists = await Promise.all(
        [...queues].map((queue) => backend.failed.list(queue).catch(ifMissing)),
      );
      return lists.includes(null) ? null : lists.flatMap((list) => list!);
    } finally {
      await backend.close();
    }
  } catch (error) {
    return ifMissing(error);
  }
}

/** Only the backend knows of a retry or a prune. If it cannot be read, the record stands. */
async function stillFailed(context: Context, jobs: readonly KnownJob[]): Promise<Set<JobRecord>> {
  const failed: JobRecord[] = [];
  const open = jobs.map(({ record }) => record).filter(isUnanswered);
  for (const [, records] of groupBy(open, ({ address }) => address)) {
    const letters = await lettersOf(context, records);
    failed.push(...records.filter((record) => letters?.some(isMessageOf(record)) ?? true));
  }
  return new Set(failed);
}

function commandOf({ queue, id, address }: JobRecord, { stateDirectory }: Context): string {
  const usual = process.env.AGENTQ_BACKEND || `store:${join(stateDirectory, "store")}`;
  // Such an id would be read as a flag.
  const named = id.startsWith("-") ? undefined : id;
  return spell("run", queue, named, { status: true, backend: address !== usual && address });
}

/** Newest first. An agent gets none, because it would take the failures of other jobs for its own business. */
export async function jobRows(context: Context, branch: string): Promise<JobRow[]> {
  if (process.env[MARK]) return [];
  const source = sourceOf(context);
  const jobs = knownJobs([directoryOf(source, null), directoryOf(source, branch)]);
  const failed = await stillFailed(context, jobs);
  return jobs.toReversed().map((job) => {
    const { record } = job;
    const { ending, lease, reason, startedAt } = record;
    const message = { ...record, state: lease === null ? "pending" : "processing" };
    const report = reportOf(
      message,
      ending?.fate ?? fate("unfinished", { reason }),
      job,
      undefined,
    );
    const hasFailed = failed.has(record);
    const isAnswered = report.outcome === "dead-letter" && !hasFailed;
    const state = isAnswered ? "retried or pruned" : stateOf(report);
    return { ...report, state, hasFailed, startedAt, command: commandOf(record, context) };
  });
}

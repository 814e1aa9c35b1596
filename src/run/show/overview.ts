/** Gives `status` and `report` the jobs that this machine has run for their branch. */
import { join } from "node:path";
import process from "node:process";
import { spell } from "../../advice/spell.ts";
import { isAgentqError } from "../../errors.ts";
import type { Context } from "../../landing/client/call/context.ts";
import type { JobRow } from "../../landing/reports/jobs.ts";
import { groupBy } from "../../platform/group-by.ts";
import type { QueueBackend } from "../../queuefs/contract.ts";
import { openBackend } from "../../queuefs/open.ts";
import { MARK } from "../agent/processes.ts";
import { isMessageOf, isUnanswered, type JobRecord } from "../worker/records.ts";
import { reportOf, stateOf } from "./report.ts";
import { directoryOf, sourceOf } from "../clone/source.ts";
import { knownJobs } from "./status.ts";
import { fate } from "./summary.ts";

type Entry = Parameters<ReturnType<typeof isMessageOf>>[0];
type Lister = (backend: QueueBackend, queue: string) => Promise<readonly Entry[]>;

const deadLetters: Lister = (backend, queue) => backend.failed.list(queue);
const messages: Lister = async (backend, queue) =>
  (await backend.messages(queue)).map((one) => ({ ...one, queue }));

/** The job is to be tried again, after a failure of its agent. */
const isHeldUp = ({ ending, lease, hasFailed, reason }: JobRecord): boolean =>
  ending === null && lease === null && hasFailed && reason !== null;

/** Lists these records' queues in one backend. Null if it cannot be read. */
async function entriesOf(
  context: Context,
  records: readonly JobRecord[],
  list: Lister,
): Promise<Entry[] | null> {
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
        [...queues].map((queue) => list(backend, queue).catch(ifMissing)),
      );
      return lists.includes(null) ? null : lists.flatMap((entries) => entries!);
    } finally {
      await backend.close();
    }
  } catch (error) {
    return ifMissing(error);
  }
}

/** Only the backend knows of a retry, a prune or a cancel. If it cannot be read, the record stands. */
async function stillListed(
  context: Context,
  all: readonly JobRecord[],
  list: Lister,
): Promise<Set<JobRecord>> {
  const listed: JobRecord[] = [];
  for (const [, records] of groupBy(all, ({ address }) => address)) {
    const entries = await entriesOf(context, records, list);
    listed.push(...records.filter((record) => entries?.some(isMessageOf(record)) ?? true));
  }
  return new Set(listed);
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
  const records = jobs.map(({ record }) => record);
  const failed = await stillListed(context, records.filter(isUnanswered), deadLetters);
  const heldUp = await stillListed(context, records.filter(isHeldUp), messages);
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
    const command = commandOf(record, context);
    return { ...report, state, hasFailed, isHeldUp: heldUp.has(record), startedAt, command };
  });
}

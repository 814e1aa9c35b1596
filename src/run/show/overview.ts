/** Gives `status` and `report` the jobs that this machine has run for their branch. */
import { join } from "node:path";
import process from "node:process";
import { spell } from "../../advice/spell.ts";
import { isAgentqError } from "../../errors.ts";
import type { Context } from "../../landing/client/call/context.ts";
import type { JobRow } from "../../landing/reports/jobs.ts";
import { groupBy } from "../../platform/group-by.ts";
import { openBackend } from "../../queuefs/open.ts";
import { MARK } from "../agent/processes.ts";
import { directoryOf, sourceOf } from "../clone/source.ts";
import { type Place, STATE_WORDS } from "../rules/view.ts";
import { isUnanswered, type JobRecord, recordsIn } from "../worker/records.ts";
import { type Entry, entryOf, listJobs, placeInProcessing } from "./listing.ts";
import { reportsOf } from "./report.ts";
import { addTasksOfTargets } from "./status.ts";

function recordedPlace(record: JobRecord): Place {
  const { ending, retry, endedAt } = record.job;
  if (ending === null) return record.lease === null ? "pending" : placeInProcessing(record);
  if (!isUnanswered(record)) return "gone";
  return { reason: ending.reason ?? "", retries: retry?.retries ?? 0, failedAt: endedAt };
}

/** Only the backend knows of a retry, a prune or a cancel. If it cannot be read, the records stand. */
async function entriesOf(context: Context, records: readonly JobRecord[]): Promise<Entry[]> {
  const recorded = records.map((record) => entryOf(record, recordedPlace(record)));
  if (recorded.every(({ place }) => place === "gone")) return recorded;
  const { namespace, signal, stateDirectory } = context;
  try {
    const options = { namespace, signal, stateDirectory, repository: context.repositoryOrNull() };
    const backend = await openBackend(records[0]!.address, options);
    const entries = listJobs({ backend, queues: [records[0]!.queue] }, records);
    return (await entries.finally(() => backend.close())).filter(({ record }) => record);
  } catch (error) {
    const isMissing = isAgentqError(error, "backend-missing", "queue-not-found");
    return isMissing ? records.map((record) => entryOf(record, "gone")) : recorded;
  }
}

function commandOf({ queue, id, address }: JobRecord, { stateDirectory }: Context): string {
  const usual = process.env.AGENTQ_BACKEND || `store:${join(stateDirectory, "store")}`;
  // Such an id would be read as a flag.
  const named = id.startsWith("-") ? undefined : id;
  return spell("run", queue, named, { status: true, backend: address !== usual && address });
}

/**
 * Newest first. An agent gets none, because it would take the failures of other jobs for its own business.
 * @param scope `problems` needs only the jobs that are still in their backend
 */
export async function jobRows(
  context: Context,
  branch: string,
  scope: "problems" | "all",
): Promise<JobRow[]> {
  if (process.env[MARK]) return [];
  const source = sourceOf(context);
  const records = recordsIn([directoryOf(source, null), directoryOf(source, branch)]);
  const groups = groupBy(records, ({ address, queue }) => `${queue} ${address}`);
  const entries: Entry[] = [];
  for (const [, some] of groups) entries.push(...await entriesOf(context, some));
  const shown = entries.filter(({ place }) => scope === "all" || place !== "gone")
    .sort((a, b) => b.record!.startedAt - a.record!.startedAt);
  const { repo, remote, namespace, signal, stateDirectory: state } = context;
  const ended = shown.filter(({ place }) => place === "gone" || typeof place === "object");
  await addTasksOfTargets({ repo, remote, namespace, branch, state, signal }, ended);
  return reportsOf(shown).map((report, index) => {
    const { place, record } = shown[index]!;
    const last = record!.job.lastEnd?.report.outcome.kind;
    return {
      ...report,
      state: STATE_WORDS[report.state],
      hasFailed: typeof place === "object" && report.state !== "landed",
      isHeldUp: place === "pending" && report.reason !== null &&
        ["failed", "limit", "login"].includes(last ?? ""),
      startedAt: record!.startedAt,
      command: commandOf(record!, context),
    };
  });
}

/** Gives `status` and `report` the jobs of the queues that this machine has run for their branch. */
import process from "node:process";
import { spell } from "../../advice/spell.ts";
import { isAgentqError } from "../../errors.ts";
import { readText } from "../../git/files.ts";
import type { Context } from "../../landing/client/call/context.ts";
import { stateOption } from "../../landing/client/call/context.ts";
import type { Jobs, ProblemJob } from "../../landing/reports/jobs.ts";
import { groupBy } from "../../platform/group-by.ts";
import { shellWord } from "../../platform/process/shell-word.ts";
import { openBackend } from "../../queuefs/open.ts";
import { logPathOf } from "../base/logs.ts";
import { MARK } from "../clone/processes.ts";
import { directoryOf, sourceOf } from "../base/source.ts";
import { defaultStore } from "../base/stores.ts";
import { STATE_WORDS } from "../rules/state-words.ts";
import { startOfNight } from "./night.ts";
import { type JobRecord, recordsIn } from "../base/records.ts";
import { type Entry, entryOf, hasEnded, latestOf, listJobs, recordedPlace } from "./listing.ts";
import { byUrgency } from "../rules/marks.ts";
import { reportsOf } from "./report.ts";
import { needsPerson, type ShownJob } from "./shown-job.ts";
import { addTasksOfTargets } from "./status.ts";

/** Only the backend knows of a retry, a prune or a cancel. If it cannot be read, the records stand. */
async function entriesOf(
  context: Context,
  records: readonly JobRecord[],
  isNeeded: boolean,
): Promise<Entry[]> {
  const recorded = records.map((record) => entryOf(record, recordedPlace(record)));
  if (!isNeeded && recorded.every(({ place }) => place === "gone")) return recorded;
  const { namespace, signal, stateDirectory } = context;
  try {
    const options = { namespace, signal, stateDirectory, repository: context.repositoryOrNull() };
    const backend = await openBackend(records[0]!.address, options);
    return await listJobs({ backend, queues: [records[0]!.queue] }, records).finally(() =>
      backend.close()
    );
  } catch (error) {
    const isMissing = isAgentqError(error, "backend-missing", "queue-not-found");
    return isMissing ? records.map((record) => entryOf(record, "gone")) : recorded;
  }
}

const isHeldUp = ({ place, record }: Entry): boolean =>
  place === "pending" && Boolean(record?.job.waitsFor) &&
  ["failed", "limit", "login"].includes(record!.job.lastEnd?.report.outcome.kind ?? "");

/** The backend in which a printed command finds the queue. Null if flags that it lacks have chosen the project. */
async function usualBackend(context: Context, queue: string): Promise<string | null> {
  if (process.env.AGENTQ_BACKEND) return process.env.AGENTQ_BACKEND;
  if (context.repo !== undefined || context.defaultRemote === undefined) return null;
  return await defaultStore(context, [queue]).then((root) => `store:${root}`, () => null);
}

function shownJobsOf(
  context: Context,
  backend: string | false,
  entries: readonly Entry[],
  night: number,
): ShownJob[] {
  const where = (backend ? ` --backend ${shellWord(backend)}` : "") + stateOption(context);
  return reportsOf(entries, { night }).map((report, index) => {
    const entry = entries[index]!;
    const { id, queue, state, isDone, isSetAside, waitsFor } = report;
    const isSettled = isDone || isSetAside || state === "removed" || waitsFor !== null;
    return {
      ...report,
      hasFailed: entry.record !== undefined && typeof entry.place === "object" && !isSettled,
      isHeldUp: isHeldUp(entry) && !isSetAside,
      readDiff: () => entry.record ? readText(logPathOf(entry.record, "diff")) : null,
      where,
      // Such an id would be read as a flag.
      statusCommand: spell("run", queue, id.startsWith("-") ? undefined : id, {
        status: true,
        backend,
      }),
    };
  });
}

function problemOf(job: ShownJob): ProblemJob {
  return { ...job, state: STATE_WORDS[job.state], command: job.statusCommand };
}

/**
 * An agent gets none, because it would take the failures of other jobs for its own business.
 * @param scope `problems` reads only the jobs that have failed or are held up, and renders no section
 */
export async function jobsOf(
  context: Context,
  branch: string,
  scope: "problems" | "all",
): Promise<Jobs> {
  if (process.env[MARK]) {
    return {
      problems: [],
      needsPerson: false,
      nights: [],
      section: () => null,
    };
  }
  const source = sourceOf(context);
  const records = recordsIn([directoryOf(source, null), directoryOf(source, branch)]);
  const night = startOfNight(records.map((record) => entryOf(record, "gone")));
  const isProblem = (entry: Entry): boolean =>
    isHeldUp(entry) || Boolean(entry.record && typeof entry.place === "object");
  const queues = [];
  for (const [, some] of groupBy(records, ({ address, queue }) => `${queue} ${address}`)) {
    const entries = latestOf(await entriesOf(context, some, scope === "all"));
    const { address, queue } = some[0]!;
    queues.push({
      ...some[0]!,
      named: address !== await usualBackend(context, queue) && address,
      entries,
      shown: scope === "all" ? entries : entries.filter(isProblem),
    });
  }
  const { repo, remote, namespace, signal, stateDirectory: state } = context;
  const ended = queues.flatMap(({ shown }) => shown.filter(hasEnded));
  await addTasksOfTargets({ repo, remote, namespace, branch, state, signal }, ended);
  const jobs = queues.flatMap(({ named, shown }) => shownJobsOf(context, named, shown, night))
    .sort(byUrgency);
  const nights = queues.filter(({ entries }) => entries.some(({ place }) => place === "here"))
    .map(({ queue, entries }) => {
      const states = groupBy(
        reportsOf(entries, { night }).filter(({ isRecent, isSetAside }) => isRecent && !isSetAside),
        ({ state }) => state,
      );
      return {
        queue,
        counts: Object.fromEntries([...states].map(([name, { length }]) => [name, length])),
      };
    });
  const page = scope === "all" ? await import("./page/night.ts") : null;
  return {
    problems: jobs.filter((job) => job.hasFailed || job.isHeldUp).map(problemOf),
    needsPerson: jobs.some(needsPerson),
    nights,
    section: (bytes) => page?.nightSection(jobs, bytes) ?? null,
  };
}

/** Lists the staged commits with their jobs, for people. It changes nothing. */
import type { Queue } from "../../queue/chain/snapshot.ts";
import { type Host, oneLine } from "./host.ts";
import { readStageRefs } from "./stage-refs.ts";
import { pullOf } from "./staging.ts";
import { isCi, type Job, labelOf, linkOf, verdictOf } from "./verdict.ts";

export interface StagedJobs {
  commit: string;
  pr: number;
  url: string;
  jobs: { name: string; state: Job["state"]; url: string | null }[];
}

const MAX_COMMITS = 16;
/** The jobs that hold a ticket up come first. */
const ORDER: readonly Job["state"][] = [
  "failed",
  "cancelled",
  "blocked",
  "pending",
  "has not reported",
  "passed",
  "skipped",
];

/** @param connect gives the host and the required checks. It is called only if something is staged. */
export async function stagedJobs(
  queue: Queue,
  connect: () => Promise<{ host: Host; required: readonly string[] }>,
  signal: AbortSignal,
): Promise<StagedJobs[]> {
  const found: StagedJobs[] = [];
  for (const staged of (await readStageRefs(queue, signal)).staged.slice(0, MAX_COMMITS)) {
    const { host, required } = await connect();
    const pull = await pullOf({ host, queue }, staged, signal);
    if (pull === null) continue;
    const reports = (await host.reports(staged.commit, pull.number, signal)).filter(isCi);
    const missing = required.flatMap((name) => verdictOf(host.kind, [name], reports).jobs)
      .filter(({ state }) => state === "has not reported");
    const jobs = [...reports, ...missing]
      .sort((a, b) => ORDER.indexOf(a.state) - ORDER.indexOf(b.state));
    found.push({
      commit: staged.commit,
      pr: pull.number,
      url: oneLine(pull.url),
      jobs: jobs.map((job) => ({ name: labelOf(job, jobs), state: job.state, url: linkOf(job) })),
    });
  }
  return found.sort((a, b) => a.pr - b.pr);
}

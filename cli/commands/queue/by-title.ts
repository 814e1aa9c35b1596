/** Finds the job that `queue failed retry` should retry by words of its title. */
import { AgentqError } from "../../../src/errors.ts";
import type { QueueBackend } from "../../../src/queuefs/contract.ts";
import { quoted } from "../../../src/queuefs/names.ts";
import { recordsOfQueues } from "../../../src/run/base/records.ts";
import { type Entry, latestOf, listJobs } from "../../../src/run/show/listing.ts";
import { matchingJobs } from "../../../src/run/show/matching-jobs.ts";
import { reportsOf } from "../../../src/run/show/report.ts";
import { partsOf } from "../../../src/run/base/wording.ts";

const MAX_LISTED = 20;

/**
 * Returns the job's dead letter, or else its id. Null if no job has these words.
 * @throws `usage` if several have
 */
export async function jobWithWords(
  backend: QueueBackend,
  queue: string,
  words: string,
  state: string | undefined,
): Promise<string | null> {
  if (words.trim() === "") return null;
  const records = state === undefined ? [] : recordsOfQueues(state, backend, [queue]);
  const entries = latestOf(await listJobs({ backend, queues: [queue] }, records));
  // The message of a plain worker has no title, and a cancelled job returns only by its id.
  const isJob = ({ record, data = null, letter }: Entry): boolean =>
    (record !== undefined || partsOf({ data }).item !== null) && letter?.kind !== "dismissed";
  const jobs = reportsOf(entries.filter(isJob));
  // A repeated retry of issue-1 must not reach issue-12.
  const found = matchingJobs(jobs, words, { isWhole: true });
  const titles = new Map(found.map(({ failed, id, title }) => [failed ?? id, title]));
  if (titles.size <= 1) return [...titles.keys()][0] ?? null;
  const listed = [...titles].slice(0, MAX_LISTED).map(([id, title]) =>
    `${id} ${quoted(title ?? "")}`
  );
  const more = titles.size > MAX_LISTED ? ", …" : "";
  throw new AgentqError(
    "usage",
    `nothing was retried, because ${titles.size} jobs match ${quoted(words)}: ${
      listed.join(", ")
    }${more}`,
    {
      hint: "Name the one that you mean by its id, or by more words.",
      details: { queue, ids: [...titles.keys()] },
    },
  );
}

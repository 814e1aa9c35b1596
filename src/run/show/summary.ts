/** Says what has become of each job of a run, and of each job that ended badly in a run that reported nothing. */
import { quietly } from "../../platform/quietly.ts";
import { isLanded } from "../rules/view.ts";
import { amend, keyOf, labelOf } from "../worker/records.ts";
import { recordsOf, type Run } from "../worker/run.ts";
import { addTasks, type Entry, hasVanished, listJobs } from "./listing.ts";
import { documentOf, reportsOf } from "./report.ts";
import type { RunDocument } from "./schema.ts";

const hasEnded = ({ place }: Entry): boolean => place === "gone" || typeof place === "object";

function belongsTo({ seen, beganAt, options }: Run, entry: Entry): boolean {
  const { letter, record } = entry;
  if (!hasEnded(entry) || letter && options.failOnDeadLetters) return true;
  const job = seen.get(labelOf(entry));
  // Without a token, an old dead letter may have the name of a job of this run.
  const isOld = letter && !letter.token && !record && (letter.failedAt ?? Infinity) < beganAt;
  if (job?.name === entry.name && !isOld) return true;
  const { ending, endedAt, isReported } = record?.job ?? {};
  // A job that was taken out of its queue before this run began is none of its jobs, even if its id is.
  if (!ending || ending.kind === "removed") return false;
  return job !== undefined && endedAt! >= beganAt || !isReported && !isLanded(ending);
}

export async function summarize(run: Run): Promise<RunDocument> {
  const { beganAt, seen, options } = run;
  const all = await listJobs(run, recordsOf(run));
  const listed = new Set(all.map(keyOf));
  const unknown = [...seen.values()].filter((job) => !listed.has(keyOf(job)));
  const order = new Map([...seen.keys()].map((label, index) => [label, index]));
  const entries = [...all, ...unknown.map((job): Entry => ({ ...job, place: "gone" }))]
    .filter((entry) => belongsTo(run, entry))
    .sort((a, b) => (order.get(labelOf(a)) ?? -1) - (order.get(labelOf(b)) ?? -1));

  // A person may have approved a task since, or another host may have retried a job.
  const unsure = entries.filter(({ place, record }) =>
    place === "gone" && !(record?.job.ending && isLanded(record.job.ending))
  );
  const since = Math.min(
    beganAt,
    unsure.find(({ record }) => record)?.record?.startedAt ?? beganAt,
  );
  await addTasks(run.landing, unsure, since).catch((error) => {
    if (unsure.some(hasVanished)) throw error;
  });
  const document = documentOf(reportsOf(entries, beganAt));
  await options.onResult?.(document);

  const named = new Set(entries);
  for (const entry of all.filter(hasEnded)) {
    const { id, queue, record } = entry;
    if (!record?.job.ending || record.job.isReported) continue;
    if (!named.has(entry)) {
      if (record.job.ending.kind !== "removed") continue;
      const kept = record.job.clone === null ? "" : `. Its clone is ${record.job.clone}`;
      options.onProgress?.({
        kind: "warn",
        id,
        text: `job ${id} was removed from ${queue}${kept}`,
      });
    }
    quietly(() => amend(record, [{ type: "reported" }]));
  }
  return document;
}

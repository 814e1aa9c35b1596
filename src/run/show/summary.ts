/** Says what has become of each job of a run, and of each job that ended badly in a run that reported nothing. */
import { groupBy } from "../../platform/group-by.ts";
import { quietly } from "../../platform/quietly.ts";
import { hasLanded } from "../rules/task.ts";
import { isLanded } from "../rules/view.ts";
import { amend, keyOf, labelOf } from "../base/records.ts";
import { recordsOf, type Run } from "../base/run.ts";
import { addTasks, type Entry, hasEnded, hasVanished, listJobs } from "./listing.ts";
import { documentOf, reportsOf } from "./report.ts";
import type { RunDocument } from "../rules/document.ts";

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
  return job !== undefined && endedAt! >= beganAt ||
    !isReported && !isLanded(ending) && ending.kind !== "not-needed";
}

/** The jobs of the run in its order, with one entry at least for each job of its list. */
function entriesOf(run: Run, all: readonly Entry[]): Entry[] {
  const { seen, listed, queues: [queue] } = run;
  const keys = new Set(all.map(keyOf));
  const unknown = [...seen.values()].filter((job) => !keys.has(keyOf(job)));
  const entries = [...all, ...unknown.map((job): Entry => ({ ...job, place: "gone" }))]
    .filter((entry) => belongsTo(run, entry));
  const ids = new Set(entries.map(({ id }) => id));
  const byId = groupBy(all, ({ id }) => id);
  for (const [id, { task }] of [...listed].filter(([id]) => !ids.has(id))) {
    const known = byId.get(id)
      ?.findLast(({ letter, record }) => letter || task && record?.job.task === task.number);
    entries.push({ ...known ?? { queue: queue!, id, name: "", place: "gone" }, task });
  }
  const order = new Map([...seen.keys()].map((label, index) => [label, index]));
  return entries.map((entry) => ({ ...entry, listed: listed.get(entry.id) }))
    .sort((a, b) => (order.get(labelOf(a)) ?? -1) - (order.get(labelOf(b)) ?? -1));
}

export async function summarize(run: Run): Promise<RunDocument> {
  const { beganAt, options } = run;
  const all = await listJobs(run, recordsOf(run));
  const entries = entriesOf(run, all);
  // A person may have approved a task since, or another host may have retried a job.
  const unsure = entries.filter(({ place, record, task }) =>
    place === "gone" && !(record?.job.ending && isLanded(record.job.ending)) &&
    !(task && hasLanded(task))
  );
  const since = unsure.reduce(
    (time, { record }) => Math.min(time, record?.startedAt ?? time),
    beganAt,
  );
  await addTasks(run.landing, unsure, since).catch((error) => {
    if (unsure.some(hasVanished)) throw error;
  });
  const document = documentOf(reportsOf(entries, beganAt));
  await options.onResult?.(document);

  const named = new Set(entries.map(keyOf));
  for (const entry of all.filter(hasEnded)) {
    const { id, queue, record } = entry;
    if (!record?.job.ending || record.job.isReported) continue;
    if (!named.has(keyOf(entry))) {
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

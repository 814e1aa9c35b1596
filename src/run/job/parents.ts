/** The jobs that a job's `After:` lines name. */
import { systemClock } from "../../platform/clock.ts";
import type { JobRecord } from "../base/records.ts";
import type { Parent } from "../rules/decide.ts";
import {
  lettersOf,
  messagesOf,
  type Queues,
  recordsOf,
  retryLetters,
  type Run,
} from "../base/run.ts";
import { afterLines, type Dependencies, dependenciesOf } from "../rules/after-lines.ts";
import { type Landing, taskOrNull } from "../base/landing.ts";

const MAX_ID = 200;
/** A script may enqueue a job this long before those that it comes after. */
const ENQUEUE_LAG_MS = 2000;

/** Another job is known if it is queued, is a dead letter or has a task. */
export async function readDependencies(
  run: Run,
  landing: Landing,
  { id, text, isNew }: { readonly id: string; readonly text: string; readonly isNew: boolean },
  signal?: AbortSignal,
): Promise<Dependencies> {
  function read(): Promise<Dependencies> {
    let ids: Set<string> | undefined;
    return dependenciesOf(text, async (word) => {
      ids ??= new Set([...await messagesOf(run), ...await lettersOf(run)].map((one) => one.id));
      if (word === id) return false;
      return ids.has(word) || run.listed.has(word) ||
        run.options.list?.source?.closed.includes(word) ||
        await taskOrNull(landing, word.slice(0, MAX_ID)) !== null;
    });
  }

  const first = await read();
  if (first.warnings.length === 0 || !isNew) return first;
  await systemClock.sleep(ENQUEUE_LAG_MS, signal);
  return await read();
}

/** Returns a test of whether a job waits for `goal`, by the list's texts and by the answers that this machine has recorded. */
function waitingFor(run: Run, goal: string): (id: string) => boolean {
  const asked = new Map(recordsOf(run).map(({ id, job }) => [id, job.after]));
  return (id) => {
    const reached = new Set([id]);
    for (const one of reached) {
      const written = afterLines(run.listed.get(one)?.text ?? "").flatMap(({ words }) => words);
      for (const next of [...asked.get(one) ?? [], ...written]) reached.add(next);
    }
    return reached.has(goal);
  };
}

/** @param written the ids in the job's text */
export async function readParents(
  run: Run,
  landing: Landing,
  { id: own, job }: JobRecord,
  written: readonly string[],
): Promise<Parent[]> {
  // An item that has left the list may have been done by hand, so the agent looks again.
  const asked = job.after.filter((id) => !run.options.list || run.listed.has(id));
  const ids = [...new Set([...written, ...asked])];
  if (ids.length === 0) return [];
  const isCircular = asked.length > 0 ? waitingFor(run, own) : () => false;
  // A job submits or fails before it leaves the queue, so in this order it is seen.
  const queued = new Set((await messagesOf(run)).map(({ id }) => id));
  const letters = ids.every((id) => queued.has(id)) ? [] : await lettersOf(run);
  const closed = run.options.list?.source?.closed ?? [];
  const parents: Parent[] = [];
  for (const id of ids.map((one) => one.slice(0, MAX_ID))) {
    const letter = letters.findLast((one) => one.id === id)?.kind ?? null;
    const isDone = run.listed.get(id)?.verdict.kind === "landed-earlier" || closed.includes(id);
    const task = isDone ? null : await taskOrNull(landing, id);
    parents.push({
      id,
      isInQueue: queued.has(id),
      isCircular: isCircular(id),
      isDone,
      letter,
      task,
    });
  }
  return parents;
}

/** Returns to their queues the dead letters that have died only because the job `id` had. */
export async function retryFollowers(run: Queues, id: string): Promise<void> {
  await retryLetters(run, (await lettersOf(run)).filter(({ parent }) => parent === id));
}

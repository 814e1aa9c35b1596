/** Jobs that wait for something else: `After:` lines, and putting such a job back into its queue. */
import { isAgentqError } from "../../errors.ts";
import { systemClock } from "../../platform/clock.ts";
import type { QueueBackend, UnackedMessage } from "../../queuefs/contract.ts";
import { Deferral, PermanentFailure } from "../../queuefs/worker/reason.ts";
import { type Dependencies, dependenciesOf } from "../job/after-lines.ts";
import { hasLanded, isQueued, type Task } from "../rules/decide.ts";
import { isMessageOf, type JobRecord } from "./records.ts";
import { labelOf, type Run } from "./run.ts";

const MAX_ID = 200;
const FIRST_DELAY_MS = 1000;
const MAX_DELAY_MS = 30_000;
/** A script may enqueue a job this long before those that it comes after. */
const ENQUEUE_LAG_MS = 2000;

export interface Obstacle {
  /** Completes "the job waits for". */
  readonly what: string;
  /** True if it goes away without another job or a person. */
  readonly isTemporary: boolean;
}

export interface Deferrals {
  /** The unacknowledged messages of all the queues. */
  messages(): Promise<(UnackedMessage & { readonly queue: string })[]>;
  /** Returns the error that puts the job back for a while. `label` is from `labelOf`. */
  defer(label: string, obstacle: Obstacle): Promise<Deferral>;
  isDeferred(label: string): boolean;
  /** Call it when a job goes on. */
  forget(label: string): void;
  /** Whether only deferred jobs remain, and nothing can release them. */
  isStuck(): Promise<boolean>;
}

export function createDeferrals(backend: QueueBackend, queues: readonly string[]): Deferrals {
  /** `among` names the jobs that existed at the last deferral. `isStuck` needs two such deferrals among the same jobs. */
  const deferred = new Map<string, { count: number; among: string | null; isStuck: boolean }>();
  const idsOf = (all: readonly { queue: string; id: string }[]): string =>
    [...new Set(all.map(labelOf))].sort().join();

  async function messages(): ReturnType<Deferrals["messages"]> {
    const lists = [];
    // A job whose priority is raised moves to an earlier queue, so those are read last.
    for (const queue of queues.toReversed()) {
      lists.unshift((await backend.messages(queue)).map((one) => ({ ...one, queue })));
    }
    return lists.flat();
  }

  return {
    messages,
    async defer(label, { what, isTemporary }) {
      const all = await messages();
      const before = deferred.get(label);
      const among = isTemporary ? null : idsOf(all);
      const count = before?.count ?? 0;
      deferred.set(label, {
        count: count + 1,
        among,
        isStuck: !isTemporary && among === before?.among,
      });
      const growing = Math.min(FIRST_DELAY_MS * 2 ** count, MAX_DELAY_MS);
      return new Deferral(`it waits for ${what}`, Math.max(growing, backend.pace?.pollMs ?? 0));
    },
    isDeferred: (label) => deferred.has(label),
    forget: (label) => void deferred.delete(label),
    async isStuck() {
      if (![...deferred.values()].some(({ isStuck }) => isStuck)) return false;
      const all = await messages();
      const among = idsOf(all);
      return all.every((one) => {
        const last = deferred.get(labelOf(one));
        return one.state === "pending" && last?.isStuck && last.among === among;
      });
    },
  };
}

const comesAfter = (key: string): string => `this job comes after ${key}, `;

/** Returns to their queues the dead letters that have died only because the job `key` had. */
export async function retryDependants({ backend, queues }: Run, key: string): Promise<void> {
  for (const queue of queues) {
    for (const { failedId, reason } of await backend.failed.list(queue)) {
      if (!reason.startsWith(comesAfter(key))) continue;
      await backend.failed.retry(queue, [failedId]).catch((error) => {
        if (!isAgentqError(error, "already-exists", "message-not-found")) throw error;
      });
    }
  }
}

type TaskOf = (key: string) => Promise<Task | null>;

/** Reads a job's `After:` lines. Another job is known if it is queued, is a dead letter or has a task. */
export async function readDependencies(
  { backend, queues, deferrals }: Run,
  job: JobRecord,
  text: string,
  taskOf: TaskOf,
  signal: AbortSignal,
): Promise<Dependencies> {
  function read(): Promise<Dependencies> {
    let ids: Set<string> | undefined;
    return dependenciesOf(text, async (word) => {
      ids ??= new Set([
        ...await deferrals.messages(),
        ...(await Promise.all(queues.map((queue) => backend.failed.list(queue)))).flat(),
      ].map((one) => one.id));
      return word !== job.id && (ids.has(word) || await taskOf(word.slice(0, MAX_ID)) !== null);
    });
  }

  const first = await read();
  const mayBeNew = !job.hasBegun && !deferrals.isDeferred(labelOf(job));
  if (first.warnings.length === 0 || !mayBeNew) return first;
  await systemClock.sleep(ENQUEUE_LAG_MS, signal);
  return await read();
}

/** Describes a job that is not queued and has no task. */
async function whyAbsent({ backend, queues, records }: Run, key: string): Promise<string> {
  const letters = await Promise.all(queues.map((queue) => backend.failed.list(queue)));
  const letter = letters.flat().findLast(({ id }) => id === key);
  if (letter === undefined) return "which has neither a task nor a waiting job";
  const isBlocked = records.list()
    .some((record) => record?.ending?.fate.blocked && isMessageOf(record)(letter));
  return `which ${isBlocked ? "is blocked" : "has failed"}. A retry of ${key} brings this job back`;
}

/**
 * Returns the first of the jobs `keys` whose task has yet to land, or null.
 * @throws {PermanentFailure} if one cannot land
 */
export async function firstObstacle(
  run: Run,
  id: string,
  keys: readonly string[],
  taskOf: TaskOf,
): Promise<Obstacle | null> {
  for (const key of keys) {
    const failure = (why: string): Error => new PermanentFailure(comesAfter(key) + why);
    if (key.length > MAX_ID) {
      throw new PermanentFailure("an After: line has an id that is too long");
    }
    if (key === id) throw failure("which is the job itself");
    // A job submits before it leaves the queue, so in this order one of the two is seen.
    const hasJob = (await run.deferrals.messages()).some((one) => one.id === key);
    const task = await taskOf(key);
    if (task !== null && hasLanded(task)) continue;
    if (task === null && !hasJob) throw failure(await whyAbsent(run, key));
    if (task?.needs === "person") throw failure("whose task needs a person");
    if (task?.needs === null && !isQueued(task)) throw failure("whose task can no longer land");
    return {
      what: `${key} to land`,
      isTemporary: task !== null && (isQueued(task) || task.claimedBy !== null),
    };
  }
  return null;
}

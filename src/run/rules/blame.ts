/**
 * Decides whether a failure of the agent is the job's or the program's, as at a usage limit or with an expired login.
 * It does no I/O, and reads neither the output nor the exit status.
 *
 * A streak is the failures since the agent last succeeded. The program is at fault once two jobs are in it. Their
 * attempts then do not count, with two exceptions:
 * - A job that has failed before another succeeded is a suspect, and no witness against the program.
 * - A program at its limit does no work, so a repeated failure with new edits is the job's.
 *
 * An agent goes on with the edits of a failed start only if the program is at fault, and a start has failed without
 * changing a file. That holds for the retry of a dead letter too.
 */
import { type Backoff, backoffMs } from "../../queuefs/backoff.ts";
import type { JobName, JobRecord } from "../worker/records.ts";
import { labelOf } from "../worker/run.ts";

/** The delay between a job's starts stops growing at this step of the backoff, which is 18 minutes by default. */
const LAST_STEP = 4;
/** A streak lasts at most so many of those delays. Six hours outlast the five-hour window of a subscription. */
const PATIENCE = 20;

export const patienceMs = (backoff: Backoff): number => PATIENCE * backoffMs(LAST_STEP, backoff, 1);

/** The fields of a record with which an agent can go on in the clone of a failed start. */
export type KeptStart = Pick<JobRecord, "base" | "ticket" | "briefing" | "newFiles"> & {
  readonly clone: string;
};

export interface Failure {
  /** The digests of the clone's work, if it could be read. */
  readonly before: string | undefined;
  readonly after: string | undefined;
  /** Null if the clone has nothing worth keeping. */
  readonly kept: KeptStart | null;
}

/** The job goes back to its queue without using an attempt. */
export interface Acquittal {
  readonly delayMs: number;
  readonly pausesWorker: boolean;
  /** When waiting for the program stops being worth it. Null if the agent has never succeeded. */
  readonly until: number | null;
}

export interface Refund {
  readonly job: JobName;
  /** How many attempts the job gets back. */
  readonly attempts: number;
  /** The start whose edits the agent is to go on with. */
  readonly kept: KeptStart | null;
}

interface Entry {
  readonly job: JobName;
  readonly failures: number;
  readonly work: string | undefined;
  /** The job's first failure in the streak, or one without new work. */
  readonly isExcusable: boolean;
  attempts: number;
  kept: KeptStart | null;
}

export interface Blame {
  succeeded(job: JobName): void;
  /** Returns null if the failure uses an attempt. */
  failed(job: JobName, failure: Failure): Acquittal | null;
  /** The job has failed by its own fault, so it does not go on with earlier edits. */
  convict(label: string): void;
  /** Offers the refunds that are due. Each is offered again until `pay` returns true. */
  settle(pay: (refund: Refund) => boolean): void;
  /** Whether the job's agent is to go on with the edits of a failed start. */
  keepsEdits(label: string): boolean;
  /** Whether the job has had all its tries with an agent that has never succeeded. */
  isHopeless(label: string): boolean;
  /** How many jobs the streak has. */
  size(): number;
}

/** @param failedEarlier the labels of the jobs whose last start failed in an earlier run */
export function createBlame(
  { maxAttempts, backoff }: { readonly maxAttempts: number; readonly backoff: Backoff },
  failedEarlier: readonly string[],
  now: () => number = () => Date.now(),
): Blame {
  const streak = new Map<string, Entry>();
  /** For each suspect, the jobs of its streak. If one of them succeeds, the fault was the program's after all. */
  const suspects = new Map<string, readonly string[]>();
  let hasSucceeded = false;
  let beganAt = 0;
  /** A start of the streak has changed no file. Until then, its edits may be those of ordinary failures. */
  let hasStalled = false;

  const isProgramAtFault = (): boolean =>
    maxAttempts > 1 && [...streak.keys()].filter((label) => !suspects.has(label)).length > 1;

  function keepsEdits(label: string): boolean {
    const entry = streak.get(label);
    return Boolean(entry?.kept && entry.isExcusable && hasStalled && isProgramAtFault());
  }

  return {
    keepsEdits,
    size: () => streak.size,
    succeeded(job) {
      const labels = [...streak.keys(), ...hasSucceeded ? [] : failedEarlier];
      const cleared = [...suspects.get(labelOf(job)) ?? []];
      if (labels.includes(labelOf(job))) {
        cleared.push(...labels.filter((one) => !suspects.has(one)));
      }
      for (const label of labels) suspects.set(label, labels);
      for (const label of cleared) suspects.delete(label);
      streak.clear();
      hasSucceeded = true;
      hasStalled = false;
    },
    failed(job, { before, after, kept }) {
      if (streak.size === 0) beganAt = now();
      const found = streak.get(labelOf(job));
      const last = found?.job.name === job.name ? found : undefined;
      const isIdle = after !== undefined && after === before;
      const isExcusable = isIdle || last === undefined ||
        after !== undefined && after === last.work;
      const failures = (last?.failures ?? 0) + 1;
      const entry: Entry = {
        job: { queue: job.queue, id: job.id, name: job.name },
        ...{ failures, isExcusable, work: after, attempts: last?.attempts ?? 0 },
        kept: kept ?? last?.kept ?? null,
      };
      streak.set(labelOf(job), entry);
      hasStalled ||= isIdle;
      if (!isExcusable) return null;
      if (!isProgramAtFault()) {
        entry.attempts++;
        return null;
      }
      return {
        delayMs: Math.max(1, backoffMs(Math.min(failures, LAST_STEP), backoff)),
        // At the start of a run, the first jobs may just be bad ones, which must not hold up the others.
        pausesWorker: hasSucceeded || failures > maxAttempts,
        until: hasSucceeded ? beganAt + patienceMs(backoff) : null,
      };
    },
    convict(label) {
      const entry = streak.get(label);
      if (entry !== undefined) entry.kept = null;
    },
    settle(pay) {
      for (const [label, entry] of streak) {
        const attempts = isProgramAtFault() ? entry.attempts : 0;
        const kept = keepsEdits(label) ? entry.kept : null;
        if (attempts === 0 && kept === null || !pay({ job: entry.job, attempts, kept })) continue;
        entry.attempts -= attempts;
        if (kept !== null) entry.kept = null;
      }
    },
    isHopeless: (label) => !hasSucceeded && (streak.get(label)?.failures ?? 0) >= maxAttempts,
  };
}

/**
 * Decides whether a failure of the agent is the job's or the program's, as at a usage limit or with an expired login.
 * It does no I/O, and reads neither the output nor the exit status.
 *
 * A streak is the failures since the agent last succeeded. The program is at fault once two jobs are in it. Their
 * attempts then do not count, with two exceptions:
 * - A job that has failed before another succeeded is a suspect, and no witness against the program.
 * - A program at its limit does no work, so a repeated failure with new edits is the job's.
 */
import { type Backoff, backoffMs } from "../queuefs/backoff.ts";
import type { JobName, JobRecord } from "./records.ts";
import { labelOf } from "./run.ts";

/** The delay between a job's starts stops growing at this step of the backoff, which is 18 minutes by default. */
const LAST_STEP = 4;
/** A streak lasts at most so many of those delays. Six hours outlast the five-hour window of a subscription. */
const PATIENCE = 20;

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
  attempts: number;
  kept: KeptStart | null;
}

export interface Blame {
  succeeded(job: JobName): void;
  /** Returns null if the failure uses an attempt. */
  failed(job: JobName, failure: Failure): Acquittal | null;
  /** Offers the refunds that are due. Each is offered again until `pay` returns true. */
  settle(pay: (refund: Refund) => boolean): void;
  /** Whether waiting for the program would no longer help this job. */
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
  /** A start has failed without any new work. Until then, edits may be those of a failure, and are not resumed. */
  let hasStalled = false;

  const isProgramAtFault = (): boolean =>
    maxAttempts > 1 && [...streak.keys()].filter((label) => !suspects.has(label)).length > 1;

  return {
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
      const isStalled = after !== undefined && (after === before || after === last?.work);
      const isExcusable = isStalled || last === undefined;
      const failures = (last?.failures ?? 0) + 1;
      const entry: Entry = {
        job: { queue: job.queue, id: job.id, name: job.name },
        ...{ failures, work: after, attempts: last?.attempts ?? 0 },
        kept: kept ?? last?.kept ?? null,
      };
      streak.set(labelOf(job), entry);
      hasStalled ||= isStalled;
      if (!isExcusable) return null;
      if (!isProgramAtFault()) {
        entry.attempts++;
        return null;
      }
      return {
        delayMs: Math.max(1, backoffMs(Math.min(failures, LAST_STEP), backoff)),
        // At the start of a run, the first jobs may just be bad ones, which must not hold up the others.
        pausesWorker: hasSucceeded || failures > maxAttempts,
      };
    },
    settle(pay) {
      if (!isProgramAtFault()) return;
      for (const entry of streak.values()) {
        const { job, attempts } = entry;
        const kept = hasStalled ? entry.kept : null;
        if (attempts === 0 && kept === null || !pay({ job, attempts, kept })) continue;
        entry.attempts = 0;
        if (kept !== null) entry.kept = null;
      }
    },
    isHopeless(label) {
      const entry = streak.get(label);
      if (entry === undefined) return false;
      if (!hasSucceeded) return entry.failures >= maxAttempts;
      return now() - beganAt >= PATIENCE * backoffMs(LAST_STEP, backoff, 1);
    },
  };
}

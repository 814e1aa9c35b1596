/** Whether a plain command fails because of its program, as at a usage limit. It reads no output and no exit status. */

/** A start that was done, was blocked, or has failed with `exit`. A run begins with the failures of its open jobs. */
export interface Start {
  readonly job: string;
  readonly began: number;
  readonly ended: number;
  readonly hasFailed: boolean;
  readonly changed: boolean;
}

export interface Excuse {
  /** When the failures began. */
  readonly since: number;
  /** How many of them are this job's. */
  readonly failures: number;
  readonly hasEverWorked: boolean;
}

const SOON_MS = 5 * 60_000;

/** The failures since the last successful start began. */
export function streakOf(night: readonly Start[]): Start[] {
  const latest = night.reduce(
    (time, { hasFailed, began }) => hasFailed ? time : Math.max(time, began),
    -Infinity,
  );
  return night.filter(({ hasFailed, ended }) => hasFailed && ended > latest);
}

/**
 * A failure that changed no file uses no attempt if two jobs are in the streak. A job is not one of the two if a
 * successful start has ever begun right after a failure of its own, which shows that the program worked then.
 *
 * @param night it includes `failure`
 */
export function excuseOf(failure: Start, night: readonly Start[]): Excuse | null {
  if (!failure.hasFailed || failure.changed) return null;
  const successes = night.filter(({ hasFailed }) => !hasFailed).map(({ began }) => began);
  const isOwnFault = ({ hasFailed, ended }: Start): boolean =>
    hasFailed && successes.some((began) => began >= ended && began < ended + SOON_MS);
  const suspects = new Set(night.filter(isOwnFault).map(({ job }) => job));
  const streak = streakOf(night);
  const jobs = streak.map(({ job }) => job);
  if (new Set(jobs.filter((job) => !suspects.has(job))).size < 2) return null;
  return {
    since: streak[0]!.ended,
    failures: jobs.filter((job) => job === failure.job).length,
    hasEverWorked: successes.length > 0,
  };
}

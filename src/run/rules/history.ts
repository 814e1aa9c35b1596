/** Which jobs are on a branch, by the trailers and the recorded reverts of its commits. */
import * as z from "zod/mini";

const text = z.string();

const commitSchema = z.object({
  oid: text,
  /** In Unix milliseconds. */
  time: z.number(),
  /** A squashed commit can have the trailers of several jobs. */
  jobs: z.array(z.object({ id: text, stamp: text, digests: z.array(text) })),
  /** The commits that it reverts. */
  undoes: z.array(text),
});

/** The commits up to `tip` that belong to a job, or revert something. */
export const historySchema = z.object({ tip: z.nullable(text), commits: z.array(commitSchema) });

export type History = z.infer<typeof historySchema>;
export type MarkedCommit = z.infer<typeof commitSchema>;

export const NO_HISTORY: History = { tip: null, commits: [] };

/** The commits of one job. An id has several landings if its job was done again. */
export interface JobLanding {
  readonly id: string;
  readonly stamp: string;
  /** Its newest commit. */
  readonly commit: string;
  readonly time: number;
  readonly digests: readonly string[];
  /** One of its commits was reverted, and that revert stands. */
  readonly isUndone: boolean;
}

function undoneIn(commits: readonly MarkedCommit[]): (commit: MarkedCommit) => boolean {
  const reverts = new Map<string, MarkedCommit[]>();
  for (const revert of commits) {
    for (const oid of revert.undoes) reverts.set(oid, [...reverts.get(oid) ?? [], revert]);
  }
  // An agent that reverts a commit of its own job is still at work.
  const isOfSameJob = (a: MarkedCommit, b: MarkedCommit): boolean =>
    a.jobs.some(({ stamp }) => b.jobs.some((other) => other.stamp === stamp));
  const known = new Map<string, boolean>();
  function isUndone(commit: MarkedCommit): boolean {
    if (!known.has(commit.oid)) {
      // Abbreviated ids could name each other.
      known.set(commit.oid, false);
      const stands = (revert: MarkedCommit): boolean =>
        !isOfSameJob(revert, commit) && !isUndone(revert);
      known.set(commit.oid, reverts.get(commit.oid)?.some(stands) ?? false);
    }
    return known.get(commit.oid)!;
  }
  return isUndone;
}

/** For each id, its newest landing that stands, or else its newest one. */
export function landingsIn({ commits }: History): Map<string, JobLanding> {
  const isUndone = undoneIn(commits);
  const byStamp = new Map<string, JobLanding>();
  for (const commit of commits.toSorted((a, b) => a.time - b.time)) {
    for (const { id, stamp, digests } of commit.jobs) {
      const before = byStamp.get(stamp);
      byStamp.set(stamp, {
        id,
        stamp,
        commit: commit.oid,
        time: commit.time,
        digests: [...new Set([...before?.digests ?? [], ...digests])],
        isUndone: before?.isUndone || isUndone(commit),
      });
    }
  }
  const ranked = [...byStamp.values()]
    .sort((a, b) => Number(b.isUndone) - Number(a.isUndone) || a.time - b.time);
  return new Map(ranked.map((landing) => [landing.id, landing]));
}

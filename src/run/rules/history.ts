/** Which jobs are on a branch, by the trailers and the recorded reverts of its commits. */
import * as z from "zod/mini";
import { isIssue } from "./list-source.ts";

const text = z.string();

const commitSchema = z.object({
  oid: text,
  /** In Unix milliseconds. */
  time: z.number(),
  /** Its author and date, which a cherry-pick keeps, and its title. It is null for a merge. */
  change: z.nullable(text),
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
  /** One of its changes was reverted, and has not returned. */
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

function landingOf(
  stamp: string,
  commits: readonly MarkedCommit[],
  isUndone: (commit: MarkedCommit) => boolean,
): JobLanding {
  const jobs = commits.flatMap((commit) => commit.jobs.filter((job) => job.stamp === stamp));
  const changes = commits.filter(({ change }) => change !== null);
  // A merge counts only if none of the commits that it brings has the trailers.
  const counted = changes.length > 0 ? changes : commits;
  const standing = new Set(counted.filter((one) => !isUndone(one)).map(({ change }) => change));
  const { oid: commit, time } = commits.at(-1)!;
  return {
    id: jobs[0]!.id,
    stamp,
    commit,
    time,
    digests: [...new Set(jobs.flatMap(({ digests }) => digests))],
    isUndone: counted.some(({ change }) => !standing.has(change)),
  };
}

/** All landings, oldest first. */
export function landingsIn({ commits }: History): JobLanding[] {
  const isUndone = undoneIn(commits);
  const byStamp = new Map<string, MarkedCommit[]>();
  for (const commit of commits.toSorted((a, b) => a.time - b.time)) {
    for (const { stamp } of commit.jobs) byStamp.set(stamp, [...byStamp.get(stamp) ?? [], commit]);
  }
  return [...byStamp].map(([stamp, own]) => landingOf(stamp, own, isUndone))
    .sort((a, b) => a.time - b.time);
}

/** For each id, its newest landing that stands, or else its newest one. */
export function landingsById(landings: readonly JobLanding[]): Map<string, JobLanding> {
  const ranked = landings.toSorted((a, b) => Number(b.isUndone) - Number(a.isUndone));
  return new Map(ranked.map((landing) => [landing.id, landing]));
}

/** The reverts that stand. */
export function revertsIn({ commits }: History): MarkedCommit[] {
  const isUndone = undoneIn(commits);
  return commits.filter((commit) => commit.undoes.length > 0 && !isUndone(commit));
}

/**
 * A new heading gives an item a new id, which must not bring its reverted work back. So this finds, for the digest of
 * each title, a reverted job that is the newest with that title. An issue keeps its id.
 * @param ids those that the list still has
 */
export function revertedByTitle(
  landings: readonly JobLanding[],
  ids: ReadonlySet<string>,
): Map<string | undefined, JobLanding> {
  const others = landings.filter(({ id }) => !ids.has(id) && !isIssue(id));
  const newest = new Map(others.map((landing) => [landing.digests[0], landing]));
  return new Map([...newest].filter(([, { isUndone }]) => isUndone));
}

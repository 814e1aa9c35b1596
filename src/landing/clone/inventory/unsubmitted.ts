/** Decides, without I/O, which commits of an inventory are left to submit, and whether they are the agent's work. */
import type { Commit, Gap, Head, Version, Work } from "./inventory.ts";

export const unsubmittedIn = ({ commits }: Gap): Commit[] =>
  commits.filter(({ isSubmitted }) => !isSubmitted);

/** A worktree may have worked for several branches. Its work is for one that has it all, or else for the one that lacks the least. */
function closestGap<G extends Gap>(gaps: readonly G[]): G {
  const sorted = gaps.toSorted((a, b) => a.commits.length - b.commits.length);
  if (sorted.length === 1) return sorted[0]!;
  return sorted.find((gap) => unsubmittedIn(gap).length === 0) ?? sorted[0]!;
}

/** The gap by which the work is judged. A release branch's name may hold it back, but never lets it pass. */
export function decidingGap<G extends Gap>(gaps: readonly G[], releaseGap?: G): G {
  const closest = closestGap(gaps);
  if (releaseGap === undefined || unsubmittedIn(closest).length > 0) return closest;
  return unsubmittedIn(releaseGap).length > 0 ? releaseGap : closest;
}

/** Every fresh clone is there, whatever branch the team works on. */
const followsOriginHead = (head: Head): boolean => head.isOnOriginHead && !head.isMergedHere;

/** @param wasSubmitted a submit of the work has stopped, so the agent has not only read it */
export function leftToSubmit({ head, gaps, releaseGap }: Work, wasSubmitted = false): Commit[] {
  const commits = unsubmittedIn(decidingGap(gaps, releaseGap));
  return commits.length === 0 || wasSubmitted || !followsOriginHead(head) ? commits : [];
}

/** Whether the work is just as it was fetched, and is by others or on the origin's HEAD. Leaving it loses nothing. */
export function isOnlyRead({ head, gaps }: Work): boolean {
  if (followsOriginHead(head)) return true;
  const { commits } = closestGap(gaps);
  return !head.isMergedHere && !commits.some(({ isByUser }) => isByUser) &&
    commits.every(({ isFetched }) => isFetched) && head.isFetched;
}

/** Whether the clone has fetched all the commits, and has at most rebased them. */
export const areFetched = (commits: readonly Commit[]): boolean =>
  commits.every(({ isFetched, original }) => isFetched || original.source.is === "fetched");

/**
 * Whether fetched commits came with a checkout, as for a review. No first hint lands those.
 * @param commits parents first
 */
export function wereCheckedOut(commits: readonly Commit[]): boolean {
  const [first] = commits;
  if (first === undefined || !areFetched(commits)) return false;
  const version = first.isFetched ? first : first.original;
  return version.wasCheckedOut && version.merges.length + first.merges.length === 0;
}

/**
 * A commit of the usual branch does not count, because every worktree merges those to stay up to date.
 * @param pulled the branches for which a `git pull` counts too
 */
export function isMergedByName(commit: Version, pulled: readonly string[] = []): boolean {
  return commit.merges.some((merge) =>
    merge.by === "name" || merge.by === "pull" && pulled.includes(merge.branch)
  ) && !commit.isOnUsual;
}

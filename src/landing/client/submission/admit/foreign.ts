/** Decides, without I/O, which of a candidate's commits need an answer before they land with the agent's own. */
import type { Oid } from "../../../../git/types.ts";
import type { Commit, Source, Version } from "../../../clone/inventory/inventory.ts";
import { isMergedByName, wereCheckedOut } from "../../../clone/inventory/unsubmitted.ts";

export const MAX_NAMED = 3;

export interface Foreign {
  readonly commit: Commit;
  /** The commit itself, or the original by which a rebased copy is judged. */
  readonly version: Version;
  /** Such as "made in another worktree". */
  readonly source: string;
}

export interface Question {
  /** Another shared branch has the commits, or they were made elsewhere. */
  readonly about: "shared-branch" | "elsewhere";
  /** Parents first. */
  readonly commits: readonly Foreign[];
  /** The agent has merged them by name, or submits nothing else. */
  readonly areNamed: boolean;
  /** The candidate has a change of the agent's own beside them. */
  readonly hasOwn: boolean;
  /** The shared branches that have them. */
  readonly branches: readonly string[];
  /** Those that go on in any case: the default one, the origin's HEAD, and those with a queue. */
  readonly lasting: readonly string[];
  /** Those on which the work began, unless the call names its target. */
  readonly bases: readonly string[];
  /** How the target would flatten them. Absent if it has no settings yet, or if they are on no shared branch. */
  readonly method?: string | undefined;
}

export const listed = (branches: readonly string[]): string =>
  branches.slice(0, MAX_NAMED).join(", ") + (branches.length > MAX_NAMED ? " and others" : "");

/**
 * The commits of other shared branches. After a squash or rebase, history would not show that they were merged. So the next
 * merge between the two branches would apply them again, and bring back what was deleted since.
 */
export function ofSharedBranches(
  added: readonly Commit[],
  holdersOf: (oid: Oid) => readonly string[],
): Foreign[] {
  return added.flatMap((commit) => {
    const holders = holdersOf(commit.oid);
    return holders.length === 0 ? [] : { commit, version: commit, source: `on ${listed(holders)}` };
  });
}

export interface Shape {
  readonly tracked: string | null;
  readonly originHead: string;
  /** The candidate's first parents lead to those commits, so no merge commit has brought them. */
  readonly standsOnThem: boolean;
}

export const addsOwn = (added: readonly Commit[], theirs: readonly Commit[]): boolean =>
  added.some((commit) => !theirs.includes(commit) && !commit.isMerge);

/** Whether the commits are somebody's unfinished work that the agent has checked out. Those of a lasting branch have landed. */
export const areUnderReview = ({ commits, lasting }: Question): boolean =>
  lasting.length === 0 && wereCheckedOut(commits.map(({ commit }) => commit));

/** Whether the agent has added nothing to the commits of those branches, or has merged them into its own work. */
export function areNamed(
  added: readonly Commit[],
  theirs: readonly Commit[],
  branches: readonly string[],
  { tracked, originHead, standsOnThem }: Shape,
): boolean {
  if (!addsOwn(added, theirs)) return true;
  // A plain `git pull` merges the branch that HEAD tracks, and names nothing.
  if (tracked === originHead && branches.includes(tracked)) return false;
  const pulled = branches.filter((name) => name !== tracked);
  const isMergeCommit = !standsOnThem && pulled.length === branches.length &&
    !theirs.at(-1)!.merges.some(({ by }) => by === "sync");
  return isMergeCommit || theirs.every((commit) => isMergedByName(commit, pulled));
}

/**
 * The commits from elsewhere that the agent's own would take along, such as those of a pull request, another worktree or a
 * task for another branch. A ticket publishes them, even if it is cancelled.
 */
export function fromElsewhere(commits: readonly Commit[]): Foreign[] {
  if (commits.length < 2) return [];
  const isOwn = ({ original }: Commit): boolean => original.source.is === "here";
  if (!commits.some((commit) => isOwn(commit) && !commit.isMerge)) return [];
  return commits.filter((commit) => !isOwn(commit)).map((commit) => ({
    commit,
    version: commit.original,
    source: describe(commit.original.source),
  }));
}

/** @param isAnswered whether a flag or an earlier ticket includes a commit */
export function stillOpen(
  foreign: readonly Foreign[],
  isAnswered: (oid: Oid) => boolean,
): Foreign[] {
  return foreign.filter(({ commit, version }) =>
    !isAnswered(commit.oid) && !isAnswered(version.oid) && !isMergedByName(version) &&
    !commit.isCleanMerge
  );
}

function describe(source: Source): string {
  switch (source.is) {
    case "pushed":
      return `pushed to ${source.branch}`;
    case "submitted":
      return `submitted to ${source.branch ?? "the default branch"}`;
    case "other-worktree":
      return "made in another worktree";
    default:
      return source.is;
  }
}

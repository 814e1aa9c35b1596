/**
 * What HEAD holds, whose it is, and where it may go. Every command reads that here, and pure functions decide.
 *
 *     read.ts ─┬─ claims.ts ──────────────────▶ target.ts       which branch?
 *              └─ commits.ts ─┬─ sources.ts ──▶ unsubmitted.ts  whose work is left?
 *                             └─ arrivals.ts
 *
 * An inventory is plain data, which a test can write by hand. A real one reads each field when it is first used, and
 * makes no request. unlanded.ts adds what only the origin knows. It is never stored.
 */
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import type { Task } from "../tasks/task.ts";

/** The worktree and the call that an inventory is read for. */
export interface View {
  readonly clone: Repository;
  /** The tasks of every queue, oldest first. */
  readonly tasks: readonly Task[];
  readonly remote: string;
  /** Whether a task is for that remote, and for the call's namespace. */
  isOfOrigin(task: Task): boolean;
  readonly worktree: string | null;
  /** The branch that new work goes to. Null if the clone does not know its name. */
  readonly usual: string | null;
  /** Nothing has replaced the default branch as the usual one. */
  readonly isUsualDefault: boolean;
}

export interface Inventory extends Work {
  readonly claims: Claims;
}

/** The commits of HEAD, or of a draft. */
export interface Work {
  readonly head: Head;
  /** One for each branch that the work may be for, the likeliest first. */
  readonly gaps: readonly Gap[];
  /** That of the release branch that HEAD tracks. */
  readonly releaseGap?: Gap | undefined;
}

export interface Head {
  readonly isFetched: boolean;
  readonly isOnOriginHead: boolean;
  /** The agent has merged it into other work, if only by a fast-forward. */
  readonly isMergedHere: boolean;
}

/** What a branch lacks. */
export interface Gap {
  readonly branch: string;
  /** Parents first. */
  readonly commits: readonly Commit[];
}

export interface Commit extends Version {
  /** The commit that it is a rebased copy of, or itself. */
  readonly original: Original;
  readonly isMerge: boolean;
  /** It is a merge without a change of its own. */
  readonly isCleanMerge: boolean;
  /** Its author has the clone's identity. Agents often share one. */
  readonly isByUser: boolean;
  readonly isFetched: boolean;
  /** A task for the branch has it, or it only rebases or merges such commits. */
  readonly isSubmitted: boolean;
}

export interface Original extends Version {
  readonly source: Source;
}

/** A commit of which nothing is recorded counts as made here. */
export type Source =
  | { readonly is: "here" | "fetched" | "other-worktree" }
  | { readonly is: "pushed"; readonly branch: string }
  | { readonly is: "submitted"; readonly branch: string | null };

/** How the worktree came to have a commit. */
export interface Version {
  readonly oid: Oid;
  readonly isMadeInWorktree: boolean;
  /** It first came with a checkout. A clone of a branch is no such thing, because that is how a task is resumed. */
  readonly wasCheckedOut: boolean;
  /** The merges that have brought it. */
  readonly merges: readonly Merge[];
  readonly isOnUsual: boolean;
}

export type Merge =
  /** `resolution` is a merge with conflicts. The reflog does not say which command began it. */
  | { readonly by: "name" | "sync" | "resolution" }
  | { readonly by: "pull"; readonly branch: string };

/** What the user has said that HEAD is for. */
export interface Declared {
  /** The branch of `start --branch`. See working-copy/switch/lines.ts. */
  readonly line: string | null;
  /** The remote's branch that git's configuration names as the upstream. */
  readonly tracked: string | null;
}

/** The recorded facts that speak for one branch or another. The home branch is the line's, or else the usual one. */
export interface Claims extends Declared {
  readonly usual: string | null;
  /** The settings name the default branch. */
  readonly isDefaultNamed: boolean;
  readonly originHead: string | null;
  /** Another branch than the line's that HEAD has commits of. */
  readonly rivalOfLine: string | null;
  /** The branches of this worktree's tasks, the latest last. */
  readonly served: readonly string[];
  /** The tasks for other branches that HEAD has and the home branch lacks, oldest first. */
  readonly held: readonly HeldTask[];
  readonly continued: ContinuedTask | null;
  /** Null if HEAD tracks no branch that a call without one would ask about. */
  readonly upstream: Upstream | null;
}

export interface HeldTask {
  readonly name: string;
  readonly label: string;
  readonly branch: string;
  readonly head: Oid;
  /** It is this worktree's, and for the call's origin. */
  readonly isOwn: boolean;
  /** HEAD has the tip of the home branch, or commits of it that the task's branch lacks. */
  readonly hasHome: boolean;
  /** `merge` includes a fast-forward from the home branch's tip that named the task's branch. */
  readonly arrival: "merge" | "fast-forward" | "other";
  /** HEAD also has a task for the home branch that includes it. */
  readonly isCovered: boolean;
}

/** The open task, for another branch than the default one, that the commit repairs or rewrites. */
export interface ContinuedTask {
  readonly label: string;
  readonly branch: string;
  /** The branch that the commit is for if it is new work after all. */
  readonly rival: string | null;
}

/** The origin's branch that HEAD tracks, if that is not the default one. */
export interface Upstream {
  readonly name: string;
  /** HEAD's branch began in this clone, which then made the upstream by pushing it. */
  readonly beganHere: boolean;
  /** The clone got it by a fetch, with commits that the default branch lacks. */
  readonly hasOthersWork: boolean;
  /** It has the name of a release branch, or a version's tag on a commit of its own. */
  readonly looksLikeRelease: boolean;
  /** A commit that was made on HEAD's branch has been submitted to the default one. */
  readonly isSettled: boolean;
}

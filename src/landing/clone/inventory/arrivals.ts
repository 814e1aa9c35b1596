/** Reads how commits came into the worktree, and so whether the agent has merged them on purpose. */
import { orElse } from "../../../errors.ts";
import { commitsBetween } from "../../../git/history/history.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import { once } from "../../../platform/on-demand.ts";
import { parentsOf } from "../../integrate/provenance/commits.ts";
import { isCommit, type Move, pullOf, readMoves } from "../../integrate/provenance/moves.ts";
import { cloneHistory, MAX_ENTRIES } from "../../integrate/provenance/reflog.ts";
import { holds } from "../tasks/holdings.ts";
import type { Position } from "../tasks/position.ts";
import { lastSeenTip, trackedBy } from "../working-copy/switch/lines.ts";
import type { HeldTask, Merge } from "./inventory.ts";

/** The moves of HEAD and of its local branch, which outlives a removed worktree. */
export function ownMoves(clone: Repository): Move[] {
  const { branch } = clone.head();
  return [...readMoves(clone), ...branch === null ? [] : readMoves(clone, branch)];
}

/** The branch that a `git pull REMOTE BRANCH` has merged. */
export function pulledBranch(remote: string, move: Move): string | null {
  const branch = move.is === "merge" && move.pull?.remote === remote && move.pull.branch;
  return branch && !/^(?:refs|pull|merge-requests)\//.test(branch) ? branch : null;
}

/** Null for a merge that names nothing. A plain `git merge` records the full name of the upstream. */
function mergeOf(remote: string, move: Move): Merge | null {
  if (isCommit(move, "merge")) return { by: "resolution" };
  if (pullOf(move)?.remote === ".") return { by: "name" };
  if (move.is !== "merge") return null;
  if (move.by === "agentq") return { by: "sync" };
  if (!move.pull) {
    return /^(?:FETCH_HEAD$|refs\/remotes\/)/.test(move.source) ? null : { by: "name" };
  }
  const branch = pulledBranch(remote, move);
  return branch === null ? null : { by: "pull", branch };
}

/** Returns the merges that have brought a commit. A merge commit counts only while a version of HEAD has it. */
export function readMerges(clone: Repository, remote: string): (oid: Oid) => Merge[] {
  const heads = once(() => versionsOfHead(clone));
  const isKept = (move: Move): boolean =>
    move.is === "merge" && move.by === "fast-forward" ||
    heads().some((head) => holds(clone, head, move.new));
  const merges = ownMoves(clone).flatMap((move) => {
    const merge = mergeOf(remote, move);
    return merge && move.old !== null ? { merge, move } : [];
  }).slice(0, MAX_ENTRIES).filter(({ move }) => isKept(move)).map(({ merge, move }) => ({
    merge,
    brought: new Set(orElse([], () => commitsBetween(clone.objects, move.old!, move.new))),
  }));
  return (oid) => merges.filter(({ brought }) => brought.has(oid)).map(({ merge }) => merge);
}

/** HEAD, and the commits that amends and rebases have turned into it. */
function versionsOfHead(clone: Repository): Oid[] {
  const head = clone.head().oid;
  const versions = head === null ? [] : [head];
  for (const rewrite of orElse([], () => cloneHistory(clone, null).rewrites)) {
    if (versions.some((oid) => holds(clone, oid, rewrite.new))) versions.push(rewrite.old);
  }
  return versions;
}

/** The move after which HEAD had the commit for the first time. */
export const firstArrival = (clone: Repository, oid: Oid): Move | undefined =>
  readMoves(clone).slice(0, MAX_ENTRIES).findLast((move) => holds(clone, move.new, oid));

/** A fast-forward beyond the local branch's upstream is a merge too. */
export function isMergedHere(
  clone: Repository,
  remote: string,
  { head, local }: Pick<Position, "head" | "local">,
): boolean {
  const tracked = trackedBy(clone, remote, local);
  const upstream = tracked && lastSeenTip(clone, remote, tracked);
  if (upstream && holds(clone, upstream, head)) return false;
  // A branch without an upstream may only follow the one that it pulls.
  const isMerging = (move: Move): boolean =>
    upstream ? move.is === "merge" || move.is === "rebase" : move.is === "merge" && !move.pull;
  return readMoves(clone, local ?? "HEAD").some((move) => move.new === head && isMerging(move));
}

/** How HEAD came to have a task of `branch`, in any of these versions. */
export function arrivalOfTask(
  clone: Repository,
  versions: readonly Oid[],
  branch: string,
  homeTip: Oid | null,
): HeldTask["arrival"] {
  const head = clone.head().oid!;
  const versionsIn = (commit: Oid | null): Oid[] =>
    versions.filter((oid) => commit !== null && holds(clone, commit, oid));
  function isFirstParent(version: Oid): boolean {
    const above = new Set(commitsBetween(clone.objects, version, head));
    let commit: Oid | undefined = head;
    while (commit && above.has(commit)) commit = parentsOf(clone.objects, commit)[0];
    return commit === version;
  }
  if (!orElse(true, () => versionsIn(head).some(isFirstParent))) return "merge";
  const move = readMoves(clone).slice(0, MAX_ENTRIES)
    .find(({ old }) => versionsIn(old).length === 0);
  if (move?.is !== "merge" || move.by !== "fast-forward" || move.old === null) return "other";
  const isNamed = [" ", "/"].some((before) => ` ${move.source}`.endsWith(before + branch));
  return isNamed && move.old === homeTip ? "merge" : "fast-forward";
}

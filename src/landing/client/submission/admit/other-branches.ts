/** Finds the origin's other branches that have commits of a candidate. */
import { orElse } from "../../../../errors.ts";
import { commitInfo, commitsBetween } from "../../../../git/history/history.ts";
import type { Oid } from "../../../../git/types.ts";
import { pulledBranch } from "../../../clone/inventory/arrivals.ts";
import { isCleanMerge } from "../../../clone/inventory/commits.ts";
import type { SubmitRequest } from "../../../clone/outbox/request.ts";
import { holds } from "../../../clone/tasks/holdings.ts";
import { isMadeBy, readMoves, wasCreatedByPush } from "../../../integrate/provenance/moves.ts";
import { MAX_ENTRIES } from "../../../integrate/provenance/reflog.ts";
import { leadsTo } from "../../../queue/objects/same-origin.ts";
import type { Admission } from "./types.ts";

/** A branch of the origin, as the clone last fetched it. */
export interface Branch {
  readonly name: string;
  /** Null if the clone has only pulled it. */
  readonly ref: string | null;
  readonly tip: Oid;
}

interface SharedBranch extends Branch {
  /** It is the default branch or the origin's HEAD, or has a queue. */
  readonly isLasting: boolean;
}

/** A branch whose tip is this many seconds older than a commit cannot have it, even if clocks differ. */
const CLOCK_SKEW = 24 * 3600;

/**
 * The names of the branches that the candidate's first parents reach soonest. A branch does not count if it has the
 * candidate already, or would get commits of the target with it.
 * @param added the commits that the target lacks
 */
export function branchedFrom(
  { context }: Admission,
  candidate: Oid,
  added: ReadonlySet<Oid>,
  branches: readonly Branch[],
): string[] {
  const { objects } = context.repository();
  const forks = branches.flatMap(({ name, tip }) => {
    const own = new Set(orElse([], () => commitsBetween(objects, tip, candidate)));
    if (own.size === 0 || [...own].some((oid) => !added.has(oid))) return [];
    let fork: Oid | undefined = candidate;
    while (fork && own.has(fork)) fork = commitInfo(objects, fork).parents[0];
    return fork && added.has(fork) ? [{ name, distance: own.size }] : [];
  });
  const least = Math.min(...forks.map(({ distance }) => distance));
  return [...new Set(forks.filter(({ distance }) => distance === least).map(({ name }) => name))];
}

/** Leaves out the staging branches of hosted checks. */
export function otherBranches({ context, place }: Admission): Branch[] {
  const clone = context.repository();
  const remotes = clone.config.subsections("remote")
    .filter((remote) => remote === context.remote || leadsTo(clone, remote, place.url));
  const fetched = remotes.flatMap((remote) => {
    const prefix = `refs/remotes/${remote}/`;
    return clone.refs.list(prefix).map(({ name: ref, oid }) => ({
      name: ref.slice(prefix.length),
      ref,
      tip: oid,
    }));
  });
  // A single-branch clone has no ref for a branch that it has pulled.
  const pulled = readMoves(clone).slice(0, MAX_ENTRIES).flatMap((move) => {
    const [name, oid] = [pulledBranch(context.remote, move), move.new];
    if (name === null || fetched.some((one) => one.name === name) || !clone.objects.has(oid)) {
      return [];
    }
    const tip = isMadeBy(move) ? commitInfo(clone.objects, oid).parents[1] : oid;
    return tip ? { name, ref: null, tip } : [];
  });
  return [...fetched, ...pulled].filter(({ name }) =>
    name !== "HEAD" && name !== place.branch && !name.startsWith("agentq/")
  );
}

/** The other branches that have any of these commits. */
export function branchesWith(admission: Admission, commits: readonly Oid[]): Branch[] {
  const { context } = admission;
  const info = (oid: Oid) => commitInfo(context.repository().objects, oid);
  const all = new Set(commits);
  const oldest = commits.filter((oid) => !info(oid).parents.some((parent) => all.has(parent)));
  return otherBranches(admission).filter(({ tip }) =>
    oldest.some((oid) =>
      info(tip).time > info(oid).time - CLOCK_SKEW && holds(context.repository(), tip, oid)
    )
  );
}

/**
 * The branches that go on after this ticket: the default one, those with a queue, and those that other
 * clones push to. A feature branch of this clone, or of a pull request, is meant to be squashed.
 */
export async function sharedAmong(
  { context, session }: Admission,
  { pr }: SubmitRequest,
  branches: readonly Branch[],
): Promise<SharedBranch[]> {
  if (branches.length === 0) return [];
  const headOf = ({ name }: Branch): string => `refs/heads/${name}`;
  const queueOf = ({ name }: Branch): string => `${context.namespace}/${name}/queue`;
  const wanted = ["HEAD", ...branches.map(headOf), ...branches.map(queueOf)];
  const usual = session!.queue.defaultBranch!;
  const { refs } = await session!.origin.refs(wanted, context.signal);
  const clone = context.repository();
  function isPushedOnlyFromHere({ ref }: Branch): boolean {
    const log = ref === null ? [] : readMoves(clone, ref);
    // The host's button to update a branch adds such a merge.
    return wasCreatedByPush(log) &&
      log.every((entry) => entry.is === "push" || isCleanMerge(clone, entry.new!));
  }
  return branches.filter((branch) => refs.has(headOf(branch))).flatMap((branch) => {
    const isLasting = [usual.branch, usual.head].includes(branch.name) || refs.has(queueOf(branch));
    return isLasting || pr === undefined && !isPushedOnlyFromHere(branch)
      ? { ...branch, isLasting }
      : [];
  });
}

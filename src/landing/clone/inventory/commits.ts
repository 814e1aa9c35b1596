/** Reads the facts about a list of commits. */
import { orElse } from "../../../errors.ts";
import { parseIdentity } from "../../../git/objects/identity.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import { overlay } from "../../../merge/overlay.ts";
import { type Fields, once, onDemand } from "../../../platform/on-demand.ts";
import { addsNothing, emailOf, summaryOf } from "../../integrate/provenance/commits.ts";
import { sortByOrigin } from "../../integrate/provenance/fetched.ts";
import { editsInMerge } from "../tasks/change.ts";
import { holds, isMerge } from "../tasks/holdings.ts";
import { outsideTasks } from "../tasks/submitted.ts";
import { identityLine } from "../working-copy/identity.ts";
import { lastSeenTip } from "../working-copy/switch/lines.ts";
import { firstArrival, ownMoves, readMerges } from "./arrivals.ts";
import type { Commit, Merge, Original, Version, View } from "./inventory.ts";
import { madeIn, originalsOf, readSources, type Scope } from "./sources.ts";

export function readCommits(view: View, scope: Scope, commits: readonly Oid[]): Commit[] {
  const { clone, remote, usual } = view;
  const merges = once(() => readMerges(clone, remote));
  const mergesOf = (oid: Oid): Merge[] => merges()(oid);
  const originals = once(() => originalsOf(clone, commits));
  const sources = once(() => readSources(view, scope, originals(), mergesOf));
  const fetched = once(() => new Set(sortByOrigin(clone, commits).fetched));
  const unsubmitted = once(() => new Set(outsideTasks(clone, commits, scope.tasks)));
  const made = once(() => madeIn(ownMoves(clone)));
  const usualTip = once(() => usual === null ? null : lastSeenTip(clone, remote, usual));

  const fieldsOf = (oid: Oid): Fields<Version> => ({
    oid: () => oid,
    isMadeInWorktree: () => made().has(oid),
    wasCheckedOut: () => scope.isOfHead && firstArrival(clone, oid)?.is === "checkout",
    merges: () => mergesOf(oid),
    isOnUsual: () => usualTip() !== null && holds(clone, usualTip()!, oid),
  });
  const readOriginal = (oid: Oid): Original =>
    onDemand<Original>({ ...fieldsOf(oid), source: () => sources()(oid) });
  return commits.map((oid, index) =>
    onDemand<Commit>({
      ...fieldsOf(oid),
      original: () => readOriginal(originals()[index]!),
      isMerge: () => isMerge(clone, oid),
      isCleanMerge: () => isCleanMerge(clone, oid),
      isByUser: () => isByUser(clone, oid),
      isFetched: () => fetched().has(oid),
      isSubmitted: () => !unsubmitted().has(oid),
    })
  );
}

/** True of every commit if the clone has no identity. */
function isByUser({ config, objects }: Repository, oid: Oid): boolean {
  const email = (): string => parseIdentity(identityLine(config, "author")).email.toLowerCase();
  return orElse(true, () => email() === emailOf(summaryOf(objects, oid)));
}

/** Whether the commit is a merge without a change of its own. */
export function isCleanMerge(clone: Repository, oid: Oid): boolean {
  const { objects } = clone;
  const automatic = (): Oid => editsInMerge(overlay(objects), oid).automatic;
  return addsNothing(objects, oid) ||
    isMerge(clone, oid) && orElse(null, automatic) === summaryOf(objects, oid).tree;
}

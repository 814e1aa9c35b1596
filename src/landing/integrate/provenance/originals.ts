/** Finds the landed commits from which the commits of a candidate may have been made. */
import {
  commitInfo,
  type CommitReader,
  commitsBetween,
  isAncestor,
} from "../../../git/history/history.ts";
import type { Oid } from "../../../git/types.ts";
import { groupBy } from "../../../platform/group-by.ts";
import {
  changedPaths,
  fingerprint,
  hasCommit,
  mayInclude,
  parentsOf,
  type Summary,
  summaryOf,
} from "./commits.ts";
import { recordedIn } from "./headers.ts";
import { type FetchingObjects, fetchKept } from "./landed.ts";
import { type CloneHistory, madeBy } from "./reflog.ts";

/** What the reflog and the headers say about one commit. */
export interface Lineage {
  /** Its earlier versions, newest first. Their objects may be missing. */
  readonly versions: Oid[];
  /** The amends among the steps between them, newest first. */
  readonly amends: Amend[];
  /** The versions that a rebuild combined with other commits. */
  readonly parts: Set<Oid>;
}

export interface Amend {
  readonly old: Oid;
  readonly new: Oid;
}

/** The amends that were made after one of the versions, oldest first. */
export function amendsSince({ versions, amends }: Lineage, version: Oid): Amend[] {
  const since = versions.slice(0, versions.indexOf(version) + 1);
  return amends.filter(({ old }) => since.includes(old)).reverse();
}

/** Follows each of `commits` back through the clone's amends, rebases and rebuilds. */
export function lineagesOf(
  objects: CommitReader,
  commits: readonly Oid[],
  clone: CloneHistory | undefined,
): Map<Oid, Lineage> {
  const lineages = new Map<Oid, Lineage>(
    commits.map((oid) => [oid, { versions: [], amends: [], parts: new Set() }]),
  );
  const byOldest = new Map(lineages);
  const amended = new Set(
    clone?.rewrites.filter((one) => one.subjects.length === 0 && one.old !== one.new)
      .map((one) => one.new),
  );
  function link(lineage: Lineage, made: Oid, sources: readonly Oid[]): void {
    for (const source of sources.toReversed()) {
      if (lineage.versions.includes(source)) continue;
      lineage.versions.push(source);
      if (sources.length > 1 || lineage.parts.has(made)) lineage.parts.add(source);
      byOldest.delete(made);
      byOldest.set(source, lineage);
      followHeader(lineage, source);
    }
  }
  function followHeader(lineage: Lineage, made: Oid): void {
    if (amended.has(made) || !hasCommit(objects, made)) return;
    link(lineage, made, recordedIn(objects, made).sources);
  }
  lineages.forEach(followHeader);
  for (const rewrite of clone?.rewrites ?? []) {
    const isAmend = rewrite.subjects.length === 0;
    let replaced: Oid[] | undefined;
    for (const made of madeBy(objects, rewrite)) {
      const lineage = byOldest.get(made);
      if (lineage === undefined) continue;
      replaced ??= commitsBetween(objects, rewrite.new, rewrite.old);
      const source = isAmend ? rewrite.old : sourceOf(objects, made, replaced);
      if (source === undefined || source === made) continue;
      replaced = replaced.filter((oid) => oid !== source);
      // A rebase that leaves a commit on its parent, such as one that folds in a fixup, amends it.
      const isInPlace = isAmend ||
        parentsOf(objects, source).join() === parentsOf(objects, made).join();
      if (isInPlace) lineage.amends.push({ old: source, new: made });
      link(lineage, made, [source]);
    }
  }
  return lineages;
}

/** The commit among `replaced` that a rebase turned into `made`. Several may have been made in the same second. */
export function sourceOf(
  objects: CommitReader,
  made: Oid,
  replaced: readonly Oid[],
): Oid | undefined {
  const { author, message } = summaryOf(objects, made);
  const paths = new Set(changedPaths(objects, made));
  const scored = replaced.map((oid) => summaryOf(objects, oid))
    .filter((one) => one.author === author && parentsOf(objects, one.oid).length === 1)
    .map((one) => ({
      oid: one.oid,
      sameMessage: Number(one.message.trim() === message.trim()),
      sharedPaths: changedPaths(objects, one.oid).filter((path) => paths.has(path)).length,
    }))
    .sort((a, b) => b.sameMessage - a.sameMessage || b.sharedPaths - a.sharedPaths);
  return scored.find(({ sameMessage, sharedPaths }) => sameMessage + sharedPaths > 0)?.oid;
}

/** The most commits of the branch that are searched. */
const MAX_SEARCHED = 4096;
/** How many older commits in a row end the search. Their dates come from other machines' clocks. */
const OLDER_COMMITS = 8;

/** The commits of the branch that were made since `seconds`, and a few more. */
function commitsSince(objects: CommitReader, tip: Oid, seconds: number): Oid[] {
  const found = new Map([[tip, OLDER_COMMITS]]);
  for (const [oid, allowance] of found) {
    const { parents, time } = commitInfo(objects, oid);
    const left = time >= seconds ? OLDER_COMMITS : allowance - 1;
    if (left === 0 || found.size >= MAX_SEARCHED) continue;
    for (const parent of parents) if (!found.has(parent)) found.set(parent, left);
  }
  return [...found.keys()];
}

export interface LandedCommits {
  /** The landed commits that have the fingerprint of `commit`. */
  twinsOf(commit: Oid): Oid[];
  /** The landed commit that agentq made from `commit`, as for an urgent ticket. */
  copyOf(commit: Oid): Oid | undefined;
  /** The commit of the branch that is `commit` or that copy, or its squash or rebase. */
  landingOf(commit: Oid): Oid | undefined;
}

/** Reads as much of the branch and of its squashed candidates as could be related to `commits`. */
export async function landedCommits(
  objects: FetchingObjects,
  tip: Oid,
  commits: readonly Oid[],
  signal?: AbortSignal,
): Promise<LandedCommits> {
  const lazily = <T>(work: () => T): Promise<T> => objects.withLazyFetch(work, signal);
  const read = (oid: Oid): Summary => summaryOf(objects, oid);
  const landings = new Map<Oid, Oid>();
  const squashes = await lazily(() => {
    const own = commits.filter((oid) => hasCommit(objects, oid)).map(read);
    const oldest = own.reduce((time, { authoredAt }) => Math.min(time, authoredAt), Infinity);
    return commitsSince(objects, tip, oldest).flatMap((landed) => {
      const { parents, time } = commitInfo(objects, landed);
      if (parents.length !== 1) return [];
      landings.set(landed, landed);
      const candidate = read(landed).claim;
      if (candidate === undefined) return [];
      const includes = mayInclude(objects, landed);
      // A squash has the date of its ticket, from the same clock as its commits.
      const isHere = objects.has(candidate);
      const isRelated = own.some((one) => (isHere || one.authoredAt <= time) && includes(one));
      return isRelated ? [{ landed, candidate, includes }] : [];
    });
  });
  await fetchKept(objects, squashes.map(({ candidate }) => candidate), signal);
  for (const { landed, candidate, includes } of squashes) {
    if (!hasCommit(objects, candidate)) continue;
    await lazily(() => {
      for (const oid of commitsBetween(objects, tip, candidate)) {
        const isIncluded = parentsOf(objects, oid).length === 1
          ? includes(read(oid))
          : oid === candidate;
        if (isIncluded) landings.set(oid, landed);
      }
    });
  }
  const twins = groupBy([...landings.keys()], (oid) => fingerprint(read(oid)));
  const copies = new Map<Oid, Oid>();
  for (const copy of landings.keys()) {
    const { sources, conflict } = recordedIn(objects, copy);
    // A resolution by hand may have left changes out.
    for (const source of conflict ? [] : sources) if (!copies.has(source)) copies.set(source, copy);
  }
  return {
    copyOf: (commit) => copies.get(commit),
    twinsOf: (commit) =>
      (twins.get(fingerprint(read(commit))) ?? []).filter((oid) => oid !== commit),
    landingOf: (commit) =>
      landings.get(copies.get(commit) ?? commit) ??
        (isAncestor(objects, commit, tip) ? commit : undefined),
  };
}

/** Finds where a shallow clone's history ends, and moves that end back. */
import { orElse } from "../../../errors.ts";
import { enumerate } from "../../../git/history/enumerate.ts";
import { commitsBetween } from "../../../git/history/history.ts";
import { changeShallow } from "../../../git/history/shallow-file.ts";
import { parseCommitLinks } from "../../../git/objects/commit.ts";
import { peel } from "../../../git/objects/tag.ts";
import { storePack } from "../../../git/pack/pack-store.ts";
import { pacer } from "../../../git/repository/pacer.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { ObjectReader, Oid, Origin } from "../../../git/types.ts";

const FIRST_DEPTH = 8;
const GROWTH = 4;

/** The commits whose parents are beyond `depth`, or are missing because the origin is shallow itself. */
export async function findBoundary(
  objects: ObjectReader,
  tips: readonly Oid[],
  depth: number,
  signal: AbortSignal | undefined,
): Promise<Set<Oid>> {
  const pause = pacer(signal);
  const commits = tips.map((oid) => peel(objects, oid)).filter(({ type }) => type === "commit");
  // A map visits the entries that are added while it is iterated, so this is a breadth-first walk.
  const levels = new Map(commits.map(({ oid }) => [oid, 1]));
  const boundary = new Set<Oid>();
  for (const [oid, level] of levels) {
    const { parents } = parseCommitLinks(objects.read(oid).data, oid);
    const unseen = parents.filter((parent) => !levels.has(parent));
    if (unseen.some((parent) => level >= depth || !objects.has(parent))) boundary.add(oid);
    else for (const parent of unseen) levels.set(parent, level + 1);
    await pause();
  }
  return boundary;
}

/** Fetches commits into a shallow clone, with about as much history as reaches their forks from the branch. */
export async function deepenToForks(
  clone: Repository,
  origin: Origin,
  { tip, commits }: { readonly tip: Oid; readonly commits: readonly Oid[] },
  signal: AbortSignal,
): Promise<void> {
  const { objects } = clone;
  const wants = [tip, ...commits];
  function reachesFork(commit: Oid): boolean {
    const hasParents = (oid: Oid): boolean => objects.commitInfo(oid).parents.length > 0;
    return orElse(
      false,
      () => commitsBetween(objects, tip, commit).every(hasParents),
      "object-missing",
    );
  }
  /** The wants whose history is complete down to the recorded boundary. */
  let present: Oid[] = [];
  for (
    let depth = FIRST_DEPTH;
    clone.shallow.size > 0 && !commits.every(reachesFork);
    depth *= GROWTH
  ) {
    const source = origin.objects();
    if (source === null) {
      // A partial clone lacks files of its own commits.
      const haves = objects.isPartial ? [] : [...clone.shallow, ...present];
      await origin.fetch(wants, objects, { depth, haves, deepen: true, refetch: true, signal });
    } else {
      const ends = await findBoundary(source, wants, depth, signal);
      const all = [...enumerate(source, wants, [], undefined, ends)];
      storePack(objects.packDirectory, source, all.filter(({ oid }) => !objects.has(oid)));
    }
    objects.refresh();
    present = wants.filter((oid) => objects.has(oid));
    const before = [...clone.shallow].filter((oid) => objects.has(oid));
    const boundary = await findBoundary(objects, [...before, ...present], Infinity, signal);
    changeShallow(clone.commonDir, [...boundary], before);
    objects.refresh();
    // If the history ends before this depth, the origin has no more of it.
    const nearer = await findBoundary(objects, present, depth - 1, signal);
    if ([...nearer].every((oid) => boundary.has(oid))) return;
  }
}

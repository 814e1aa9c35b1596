/**
 * Fetches all historical blobs into a partial private repository before checks run. Otherwise a lazy fetch could fail
 * inside a check and look like a failure of the check itself.
 */
import { isAgentqError } from "../../../errors.ts";
import { enumerate } from "../../../git/history/enumerate.ts";
import { BACKFILLED } from "../../../git/refs/fetched-refs.ts";
import { commitInfo } from "../../../git/history/history.ts";
import { pacer } from "../../../git/repository/pacer.ts";
import { updateRef } from "../../../git/refs/ref-update.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { ObjectReader, Oid, Origin } from "../../../git/types.ts";
import type { WorkingObjects } from "../../queue/objects/working-objects.ts";

interface Sources {
  readonly origin: Origin;
  readonly objects: WorkingObjects;
  /** The clone's objects. */
  readonly nearby: ObjectReader | undefined;
}

/**
 * Stores a merge and every blob in its history in `repository`.
 * @param sides the commits that were merged, which the origin has
 */
export async function backfill(
  repository: Repository,
  { origin, objects, nearby }: Sources,
  { commit, tree }: { readonly commit: Oid; readonly tree: Oid },
  sides: readonly Oid[],
  signal: AbortSignal,
): Promise<void> {
  const last = repository.refs.get(BACKFILLED);
  // The origin doesn't know a merge that was refused, only its parents.
  const haves = last ? [last, ...commitInfo(objects, last).parents] : [];
  const pause = pacer(signal);
  /** The missing blobs in the history of `head`. Returns null as soon as one of them matches `remote`. */
  async function lacking(head: Oid, remote = (_: Oid) => false): Promise<Oid[] | null> {
    const blobs: Oid[] = [];
    for (const { oid, type } of enumerate(objects, [head], haves, undefined, repository.shallow)) {
      await pause();
      if (type !== "blob" || objects.has(oid)) continue;
      if (remote(oid)) return null;
      blobs.push(oid);
    }
    return blobs;
  }
  const isRemote = (oid: Oid) => !nearby?.has(oid);
  const missing = (await lacking(commit))!;
  if (missing.some(isRemote)) {
    // If the clone has all blobs of a side, such as its own candidate, copy them instead of downloading them.
    const whole: Oid[] = [];
    for (const side of sides) {
      const blobs = await lacking(side, isRemote);
      if (blobs === null) continue;
      await objects.ensure(blobs, signal, "objects");
      whole.push(side);
    }
    // Fetch by commit. Blobs requested by id have no paths, which the server needs to find delta bases.
    const wanted = sides.filter((side) => !whole.includes(side));
    const options = { refetch: true, haves: [...whole, ...haves], signal };
    if (wanted.length > 0) await origin.fetch(wanted, repository.objects, options);
  }
  await objects.ensure(missing, signal, "objects");
  await objects.ensureOnDisk([commit], tree, signal);
  try {
    updateRef(repository, { ref: BACKFILLED, new: commit });
  } catch (error) {
    // Without the ref the next backfill is only larger.
    if (!isAgentqError(error, "ref-locked")) throw error;
  }
}

/**
 * Copies blobs from a local repository into another one. Alternates are not used: the source may be
 * deleted.
 */
import { isAgentqError } from "../../errors.ts";
import type { Enumerated } from "../history/enumerate.ts";
import { pacer } from "../repository/pacer.ts";
import { storePack } from "../pack/pack-store.ts";
import { tidyPacks } from "../pack/pack-tidy.ts";
import type { FetchTarget, ObjectReader, Oid } from "../types.ts";

/** The size at which a pack is flushed. Writing a pack is synchronous, so a large one would delay heartbeats. */
const PACK_BYTES = 16 * 1024 * 1024;
/** The zlib level. A submit waits for this copy. */
const FASTEST = 1;
/** Fewer blobs than this are compressed again, which is cheaper than reading the source's indexes. */
const MANY = 256;

const hasPacks = (objects: ObjectReader): objects is FetchTarget => "packDirectory" in objects;

/**
 * Copies the blobs among `oids`. Commits and trees are skipped, because the presence of one is taken to mean that its
 * history and subtrees are present too.
 * @returns the ids in `oids` that are still missing
 */
export async function copyBlobs(
  from: ObjectReader,
  oids: readonly Oid[],
  into: FetchTarget,
  signal?: AbortSignal,
): Promise<Oid[]> {
  const pause = pacer(signal);
  const list: Enumerated[] = [];
  let bytes = 0;
  function flush(): void {
    bytes = 0;
    // `git gc` keeps promised objects only if they are in a promisor pack.
    const options = { promisor: into.isPartial !== false, level: FASTEST };
    if (storePack(into.packDirectory, from, list.splice(0), options) === null) return;
    tidyPacks(into.packDirectory, 0, into.format);
    into.refresh();
  }
  try {
    if (oids.length >= MANY && hasPacks(from)) {
      const { copyPackedBlobs } = await import("../pack/pack-copy.ts");
      oids = await copyPackedBlobs(from, oids, into, signal);
    }
    for (const oid of new Set(oids)) {
      await pause();
      const found = from.has(oid) ? from.stat(oid) : null;
      if (found?.type !== "blob") continue;
      list.push({ oid, type: "blob" });
      if ((bytes += found.size) > PACK_BYTES) flush();
    }
    flush();
  } catch (error) {
    // If the source clone was deleted or is damaged, the remaining blobs can still be fetched from the origin.
    if (signal?.aborted || !isAgentqError(error)) throw error;
  }
  return oids.filter((oid) => !into.has(oid));
}

/** Reads commits that a clone lacks, or with no clone, without fetching their history or changing the clone. */
import { rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { isAgentqError } from "../../errors.ts";
import { promisorOf } from "../objects/missing-blobs.ts";
import { type ObjectStore, openObjectStore } from "../objects/odb.ts";
import type { Repository } from "../repository/repository.ts";
import { withLazyFetch } from "../objects/lazy-fetch.ts";
import type { ObjectReader, Oid, Origin } from "../types.ts";
import { temporaryDirectory } from "../../platform/fs/temporary.ts";
import { UNLIMITED_DEPTH } from "./boundary.ts";

/** A server that serves only the tips of its refs sends an older commit only as a part of their history. */
const DEPTHS = [1, 32, UNLIMITED_DEPTH];

/**
 * Runs `work`, fetching missing objects into a temporary directory. Returns null if the directory cannot be created or
 * the origin does not send the objects.
 */
export async function peek<T>(
  origin: Origin,
  clone: Repository | null,
  work: (objects: ObjectReader) => T,
  signal?: AbortSignal,
): Promise<T | null> {
  async function fetch(oids: readonly Oid[], objects: ObjectStore): Promise<void> {
    for (const depth of DEPTHS) {
      try {
        return await origin.fetch(oids, objects, { depth, filter: "blob:none", signal });
      } catch (error) {
        const isWithheld = isAgentqError(error, "object-missing") && error.details?.isWithheld;
        if (!isWithheld || depth === UNLIMITED_DEPTH) throw error;
      }
    }
  }
  return await withScratchStore(
    origin,
    clone,
    (objects) => withLazyFetch(() => work(objects), (oids) => fetch(oids, objects)),
    signal,
  );
}

/**
 * Runs `work` with a temporary store that also reads the clone's objects. Returns null if the store cannot be created,
 * or if `work` misses an object.
 */
export async function withScratchStore<T>(
  origin: Origin,
  clone: Repository | null,
  work: (objects: ObjectStore) => Promise<T>,
  signal?: AbortSignal,
): Promise<T | null> {
  const format = clone?.objects.format ?? await origin.objectFormat?.(signal) ?? undefined;
  let directory: string;
  try {
    directory = temporaryDirectory(tmpdir(), "agentq-peek-");
  } catch {
    return null;
  }
  const objects = openObjectStore(directory, {
    format,
    ...(clone && {
      // Quoted, since a colon would end the path.
      alternates: `"${clone.objects.directory.replace(/["\\]/g, "\\$&")}"`,
      shallow: () => clone.shallow,
      promisor: () => promisorOf(clone),
    }),
  });
  try {
    return await work(objects);
  } catch (error) {
    if (isAgentqError(error, "object-missing")) return null;
    throw error;
  } finally {
    objects.close();
    rmSync(directory, { recursive: true, force: true });
  }
}

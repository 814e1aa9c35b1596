/** Reads commits that a shallow clone lacks, without fetching their history or changing the clone. */
import { rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { isAgentqError } from "../../errors.ts";
import { promisorOf } from "../objects/missing-blobs.ts";
import { openObjectStore } from "../objects/odb.ts";
import type { Repository } from "../repository/repository.ts";
import { withLazyFetch } from "../objects/lazy-fetch.ts";
import type { ObjectReader, Origin } from "../types.ts";
import { temporaryDirectory } from "../../platform/fs/temporary.ts";

/**
 * Runs `work`, fetching missing objects into a temporary directory. Returns null if the directory cannot be created or
 * the origin does not send the objects.
 */
export async function peek<T>(
  origin: Origin,
  clone: Repository,
  work: (objects: ObjectReader) => T,
  signal?: AbortSignal,
): Promise<T | null> {
  let directory: string;
  try {
    directory = temporaryDirectory(tmpdir(), "agentq-peek-");
  } catch {
    return null;
  }
  const objects = openObjectStore(directory, {
    format: clone.objects.format,
    // Quoted, since a colon would end the path.
    alternates: `"${clone.objects.directory.replace(/["\\]/g, "\\$&")}"`,
    shallow: () => clone.shallow,
    promisor: () => promisorOf(clone),
  });
  try {
    const options = { depth: 1, filter: "blob:none", signal };
    return await withLazyFetch(() => work(objects), (oids) => origin.fetch(oids, objects, options));
  } catch (error) {
    if (isAgentqError(error, "object-missing")) return null;
    throw error;
  } finally {
    objects.close();
    rmSync(directory, { recursive: true, force: true });
  }
}

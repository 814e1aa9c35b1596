/** Answers ancestry questions about the origin for commands that only read. */
import { isAgentqError } from "../../../errors.ts";
import { parseCommitLinks } from "../../../git/objects/commit.ts";
import { isAncestor } from "../../../git/history/history.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid, Origin } from "../../../git/types.ts";
import { createWorkingObjects } from "../../queue/objects/working-objects.ts";

/**
 * Whether `commit` reaches `ancestor`.
 * @param open the repository to fetch into, given where a shallow origin's history ends
 */
export async function originReaches(
  origin: Origin,
  open: (shallow?: readonly Oid[]) => Promise<Repository>,
  commit: Oid,
  ancestor: Oid,
  signal?: AbortSignal,
): Promise<boolean> {
  const walk = async (shallow?: readonly Oid[]) => {
    const objects = createWorkingObjects(origin, (await open(shallow)).objects);
    await objects.ensure([commit], signal);
    return await objects.withLazyFetch(() => isAncestor(objects, ancestor, commit), signal);
  };
  return await walk().catch(async (error) => {
    if (!isAgentqError(error, "object-missing")) throw error;
    // Ask for the shallow boundary only now, because that requires push access, which a reader may lack.
    return await walk(await origin.shallow?.(signal));
  });
}

/** Whether the newest commits alone show that `commit` reaches `ancestor`. False proves nothing. */
export async function reachesNearby(
  origin: Origin,
  commit: Oid,
  ancestor: Oid,
  signal?: AbortSignal,
): Promise<boolean> {
  for (const generations of [8, 256]) {
    if (!await origin.filtersCommits?.(signal)) return false;
    const commits = await origin.readCommits([commit], signal, generations).catch(async (error) => {
      // A server that has just rejected the filter may have sent more files than fit into memory.
      if (signal?.aborted || await origin.filtersCommits?.(signal)) throw error;
      return new Map<Oid, Uint8Array>();
    });
    const reached = new Set([commit]);
    for (const oid of reached) {
      const data = commits.get(oid);
      for (const parent of data ? parseCommitLinks(data, oid).parents : []) reached.add(parent);
    }
    if (reached.has(ancestor)) return true;
  }
  return false;
}

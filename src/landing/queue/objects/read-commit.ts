import { peek } from "../../../git/history/shallow-fetch.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid, Origin } from "../../../git/types.ts";

/**
 * One commit of the project, or undefined if it is gone. A server without filters sends its files too, so it is told
 * which ones the clone has.
 */
export async function readCommit(
  origin: Origin,
  clone: Repository,
  oid: Oid,
  signal: AbortSignal,
): Promise<Uint8Array | undefined> {
  const sendsFiles = await origin.fetchesByDepth?.(signal) && !await origin.offersFilters?.(signal);
  const peeked = sendsFiles
    ? await peek(origin, clone, (objects) => objects.read(oid).data, signal)
    : null;
  return peeked ?? (await origin.readCommits([oid], signal)).get(oid);
}

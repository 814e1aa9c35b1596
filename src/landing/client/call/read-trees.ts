/** Reads the files of a few commits with a full clone, a shallow one or none. It changes no clone. */
import { AgentqError, isAgentqError } from "../../../errors.ts";
import { peek } from "../../../git/history/shallow-fetch.ts";
import { treeOf } from "../../../git/objects/commit.ts";
import type { ObjectReader, Oid, Origin } from "../../../git/types.ts";
import type { Context } from "./context.ts";

/**
 * Runs `work` on the trees of `commits`. Returns null if the origin no longer has them.
 * @throws the errors of the origin
 */
export async function readingTrees<T>(
  context: Context,
  origin: Origin,
  commits: readonly Oid[],
  work: (objects: ObjectReader, trees: readonly Oid[]) => T,
): Promise<T | null> {
  function read(objects: ObjectReader): T {
    // This fetches all of them in one request.
    const oids = commits.filter((oid) => !objects.has(oid));
    if (oids.length > 0) {
      throw new AgentqError("object-missing", `commit ${oids[0]} is missing`, {
        details: { oids },
      });
    }
    return work(objects, commits.map((oid) => treeOf(objects, oid)));
  }
  const [direct, clone] = [origin.objects(), context.repositoryOrNull()];
  for (const objects of [clone?.objects, direct]) {
    try {
      if (objects) return read(objects);
    } catch (error) {
      if (!isAgentqError(error, "object-missing")) throw error;
    }
  }
  return direct ? null : await peek(origin, clone, read, context.signal);
}

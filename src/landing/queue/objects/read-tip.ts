/** Reads the files at the tip of the branch, for commands that land nothing. */
import { isAgentqError } from "../../../errors.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { ObjectReader, Oid, Origin } from "../../../git/types.ts";
import { createWorkingObjects } from "./working-objects.ts";

/** Runs `work` on objects that include `tip`, fetching them if necessary. Null if they are unavailable. */
export async function readingTip<T>(
  origin: Origin,
  tip: Oid | null,
  { clone, signal }: { readonly clone: Repository | null; readonly signal?: AbortSignal },
  work: (objects: ObjectReader) => T,
): Promise<T | null> {
  const direct = origin.objects();
  if (direct) return work(direct);
  if (clone === null) return null;
  try {
    return work(clone.objects);
  } catch (error) {
    if (!isAgentqError(error, "object-missing")) throw error;
  }
  if (clone.shallow.size > 0) {
    const { peek } = await import("../../../git/history/shallow-fetch.ts");
    return await peek(origin, clone, work, signal);
  }
  const objects = createWorkingObjects(origin, clone.objects);
  if (tip !== null) await objects.ensure([tip], signal);
  return await objects.withLazyFetch(() => work(objects), signal);
}

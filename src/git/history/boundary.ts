/** Finds where the history in a repository ends. The objects themselves say so, so no record can be out of date. */
import type { Oid } from "../types.ts";
import { commitInfo, type CommitReader } from "./history.ts";

/**
 * The commits at or below `heads` that have a missing parent, as git's `shallow` file would list them.
 * @param limit the walk ends after about this many commits, and lists those at which it stopped
 */
export function shallowBoundary(
  objects: CommitReader,
  heads: readonly Oid[],
  limit = Infinity,
): Oid[] {
  const reached = new Set(heads.filter((oid) => objects.stat(oid).type === "commit"));
  const boundary: Oid[] = [];
  for (const oid of reached) {
    const unseen = commitInfo(objects, oid).parents.filter((parent) => !reached.has(parent));
    if (unseen.some((parent) => reached.size >= limit || !objects.has(parent))) boundary.push(oid);
    else unseen.forEach((parent) => reached.add(parent));
  }
  return boundary;
}

/** The depth that asks a server for the whole history, also beyond a shallow clone's boundary. */
export const UNLIMITED_DEPTH = 0x7fffffff;

/** Finds the commits that a rebuild made into one, so that each can still be recognized and set aside. */
import type { CommitReader } from "../../../git/history/history.ts";
import type { Oid } from "../../../git/types.ts";
import { hasCommit, parentsOf } from "./commits.ts";
import { recordedIn } from "./headers.ts";

/**
 * The parts of a commit other than merges, oldest first. Empty unless a rebuild made it or an earlier version of it.
 * @param versions the commit and the commits that it was made from, newest first
 * @param isWanted stops at a part that is itself the result of a rebuild
 */
export function partsOf(
  objects: CommitReader,
  versions: readonly Oid[],
  isWanted: (part: Oid) => boolean,
): Oid[] {
  const isChange = (oid: Oid): boolean =>
    hasCommit(objects, oid) && parentsOf(objects, oid).length < 2;
  const sources = versions.filter(isChange).map((oid) => recordedIn(objects, oid).sources)
    .find(({ length }) => length > 0) ?? [];
  return sources.filter(isChange).flatMap((source) => {
    const parts = isWanted(source) ? [] : partsOf(objects, [source], isWanted);
    return parts.some(isWanted) ? parts : [source];
  });
}

/** Divides the {@link partsOf} a commit. Null if none of them is dropped. */
export function splitParts(
  objects: CommitReader,
  versions: readonly Oid[],
  isDropped: (part: Oid) => boolean,
): { dropped: Oid[]; kept: Oid[] } | null {
  const all = partsOf(objects, versions, isDropped);
  const dropped = all.filter(isDropped);
  return dropped.length > 0 ? { dropped, kept: all.filter((part) => !isDropped(part)) } : null;
}

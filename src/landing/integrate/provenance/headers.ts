/**
 * What agentq records in the commits that it makes from other commits. Extra headers travel with a commit, so a lander
 * and other clones can read them, and they do not change its message.
 *
 *   agentq-sources TREE COMMIT…        it has the changes of these commits, oldest first
 *   agentq-conflict BASE OURS THEIRS   it resolves the conflict between these trees, which only its clone has
 */
import { type ExtraHeader, readCommit } from "../../../git/objects/commit.ts";
import type { ObjectReader, Oid } from "../../../git/types.ts";
import { isOid } from "../../../git/objects/oid.ts";

const SOURCES = "agentq-sources";
const CONFLICT = "agentq-conflict";

export type ConflictTrees = readonly [base: Oid, ours: Oid, theirs: Oid];

export interface Recorded {
  readonly sources: readonly Oid[];
  readonly conflict?: ConflictTrees | undefined;
}

/** The headers for a commit of `tree`. */
export function headersFor(tree: Oid, { sources, conflict }: Recorded): ExtraHeader[] {
  return [
    ...sources.length > 0 ? [{ name: SOURCES, value: [tree, ...sources].join(" ") }] : [],
    ...conflict ? [{ name: CONFLICT, value: conflict.join(" ") }] : [],
  ];
}

/** A malformed header is ignored. The objects that a header names may be missing. */
export function recordedIn(objects: ObjectReader, commit: Oid): Recorded {
  const { tree, headers } = readCommit(objects, commit);
  function idsIn(header: string): Oid[] {
    const words = headers.find(({ name }) => name === header)?.value.split(" ") ?? [];
    return words.every((word) => isOid(word)) ? words : [];
  }
  const [recordedTree, ...sources] = idsIn(SOURCES);
  const [base, ours, theirs] = idsIn(CONFLICT);
  return {
    // `git commit --amend` keeps the headers, although it changes the files.
    sources: recordedTree === tree ? sources : [],
    conflict: base && ours && theirs ? [base, ours, theirs] : undefined,
  };
}

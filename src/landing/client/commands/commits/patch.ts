/** The change of a commit or a ticket, for `show --patch` and `approve`. */
import { Buffer } from "node:buffer";
import { expandTree } from "../../../../git/index/tree-leaves.ts";
import { treeOf } from "../../../../git/objects/commit.ts";
import { withLazyFetch } from "../../../../git/objects/lazy-fetch.ts";
import { isEmptyTree } from "../../../../git/objects/object-format.ts";
import type { Oid } from "../../../../git/types.ts";
import type { Context } from "../../call/context.ts";
import { type LandingSession, repositoryWith } from "../../call/session.ts";
import { createWorkingObjects } from "../../../queue/objects/working-objects.ts";
import { diffFiles } from "../../../clone/working-copy/diff.ts";
import type { DiffDocument } from "../../../clone/working-copy/schemas.ts";
import { type Fork, forkOf } from "../../../clone/inventory/fork.ts";
import { mergeCommits } from "../../../../merge/merge-commits.ts";
import { mergeOptionsAt, summaryOf } from "../../../integrate/provenance/commits.ts";
import { scratchCommit } from "../../../integrate/provenance/replay.ts";

/** What `commit` has changed since it left the history of `base` and of the commits `below`, as a unified diff. */
export async function patchSince(
  context: Context,
  session: LandingSession,
  base: Oid | null,
  commit: Oid,
  below?: readonly Oid[],
): Promise<{ patch: Buffer; files: DiffDocument["files"] }> {
  const { signal } = context;
  const repository = await repositoryWith(context, session, [commit, base ?? []].flat());
  const working = createWorkingObjects(session.origin, repository.objects);
  const fork = base === null
    ? null
    : await forkOf(working, session, { tip: base, head: commit, below }, signal);
  const tree = fork && await working.withLazyFetch(() => withoutMarkers(fork, base!), signal);
  const objects = fork?.history ?? working;
  const fetch = (oids: readonly Oid[]) =>
    session.origin.fetch(oids, repository.objects, { signal });
  const sides = await withLazyFetch(
    () => ({
      before: tree === null || isEmptyTree(tree) ? [] : expandTree(objects, tree).leaves,
      after: expandTree(objects, treeOf(objects, commit)).leaves,
    }),
    fetch,
  );
  const parts: Uint8Array[] = [];
  const files = await diffFiles(repository, { objects, fetch, ...sides }, {
    signal,
    onPatch: (part) => parts.push(part),
  });
  return { patch: Buffer.concat(parts), files };
}

/** Merges several bases as landings would, and keeps the lines of both sides where they conflict. */
function withoutMarkers({ history, tree, bases }: Fork, tip: Oid): Oid {
  if (bases.length < 2) return tree;
  const options = { ...mergeOptionsAt(history, tip), allowUnrelated: true };
  const merged = bases.reduce((ours, theirs) => {
    let merge = mergeCommits(history, ours, theirs, options);
    if (!merge.clean) {
      const paths = new Set(merge.conflicts.map(({ path }) => path));
      const attributes = (path: string) =>
        paths.has(path) ? new Map([["merge", "union"]]) : options.attributes!(path);
      merge = mergeCommits(history, ours, theirs, { ...options, attributes });
    }
    return scratchCommit(history, merge.tree, [ours, theirs]);
  });
  return summaryOf(history, merged).tree;
}

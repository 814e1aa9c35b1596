/** The change of a commit or a ticket, for `show --patch` and `approve`. */
import { Buffer } from "node:buffer";
import { expandTree } from "../../../git/index/tree-leaves.ts";
import { parseCommit } from "../../../git/objects/commit.ts";
import { withLazyFetch } from "../../../git/objects/lazy-fetch.ts";
import { isEmptyTree } from "../../../git/objects/object-format.ts";
import type { Oid } from "../../../git/types.ts";
import type { Context } from "../../call/context.ts";
import { type LandingSession, repositoryWith } from "../../call/session.ts";
import { createWorkingObjects } from "../../storage/working-objects.ts";
import { diffFiles } from "../../working-copy/diff.ts";
import { forkOf } from "./unlanded.ts";

/** What `commit` has changed since it left the history of `base` and of the commits `below`, as a unified diff. */
export async function patchSince(
  context: Context,
  session: LandingSession,
  base: Oid | null,
  commit: Oid,
  below?: readonly Oid[],
): Promise<Buffer> {
  const { signal } = context;
  const repository = await repositoryWith(context, session, [commit, base ?? []].flat());
  const working = createWorkingObjects(session.origin, repository.objects);
  const fork = base === null
    ? null
    : await forkOf(working, session, { tip: base, head: commit, below }, signal);
  const objects = fork?.history ?? working;
  const fetch = (oids: readonly Oid[]) =>
    session.origin.fetch(oids, repository.objects, { signal });
  const sides = await withLazyFetch(
    () => ({
      before: fork === null || isEmptyTree(fork.tree) ? [] : expandTree(objects, fork.tree).leaves,
      after: expandTree(objects, parseCommit(objects.read(commit).data, commit).tree).leaves,
    }),
    fetch,
  );
  const parts: Uint8Array[] = [];
  await diffFiles(repository, { objects, fetch, ...sides }, {
    signal,
    onPatch: (part) => parts.push(part),
  });
  return Buffer.concat(parts);
}

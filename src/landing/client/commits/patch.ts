/** The change of a commit or a ticket, for `show --patch`. */
import { Buffer } from "node:buffer";
import { mergeBases } from "../../../git/history/history.ts";
import { expandTree } from "../../../git/index/tree-leaves.ts";
import { parseCommit } from "../../../git/objects/commit.ts";
import { withLazyFetch } from "../../../git/objects/lazy-fetch.ts";
import type { Oid } from "../../../git/types.ts";
import type { Context } from "../../call/context.ts";
import type { LandingSession } from "../../call/session.ts";
import { diffFiles } from "../../working-copy/diff.ts";
import { repositoryWith } from "./find.ts";

/** What `commit` has changed since it left the history of `base`, as a unified diff. */
export async function patchSince(
  context: Context,
  session: LandingSession,
  base: Oid | null,
  commit: Oid,
): Promise<Buffer> {
  const { signal } = context;
  const repository = await repositoryWith(context, session, [commit, base ?? []].flat());
  const { objects } = repository;
  const fetch = (oids: readonly Oid[]) => session.origin.fetch(oids, objects, { signal });
  const filesOf = (oid: Oid | null | undefined) =>
    oid ? expandTree(objects, parseCommit(objects.read(oid).data, oid).tree).leaves : [];
  const sides = await withLazyFetch(
    () => ({
      before: filesOf(base && mergeBases(objects, base, commit)[0]),
      after: filesOf(commit),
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

/**
 * A workspace expects the origin to have the candidate. `try` pushes nothing, so where the workspace
 * uses a private repository, as for a shallow clone, the candidate has to be copied into that.
 */
import { enumerate } from "../../../git/history/enumerate.ts";
import { isAncestor } from "../../../git/history/history.ts";
import { readCommit } from "../../../git/objects/commit.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { ObjectReader, Oid, Origin } from "../../../git/types.ts";
import { createWorkingObjects } from "../../queue/objects/working-objects.ts";

interface Unpushed {
  readonly clone: Repository;
  readonly candidate: Oid;
  readonly tip: Oid | null;
}

/** Copies the candidate. Returns an origin that fetches the history below it in its place. */
export async function copyUnpushed(
  origin: Origin,
  { objects: store, shallow }: Repository,
  { clone, candidate, tip }: Unpushed,
  signal: AbortSignal,
): Promise<Origin> {
  const boundary = [...clone.shallow].filter((oid) =>
    clone.objects.has(oid) && isAncestor(clone.objects, oid, candidate)
  );
  const pushed = tip === null ? boundary : [tip, ...boundary];
  const missing = pushed.filter((oid) => !store.has(oid));
  if (store.depth) await createWorkingObjects(origin, store).ensure(missing, signal);
  else if (missing.length > 0) await origin.fetch(missing, store, { signal });

  const holder = (oid: Oid) => store.has(oid) ? store : clone.objects;
  const both: ObjectReader = {
    format: store.format,
    has: (oid) => holder(oid).has(oid),
    read: (oid) => holder(oid).read(oid),
    stat: (oid) => holder(oid).stat(oid),
  };
  const own = [...enumerate(both, [candidate], pushed, undefined, shallow)];
  store.batch(() => {
    for (const { oid, type } of own) {
      // What a partial clone has left out is on the origin.
      if (!store.has(oid) && clone.objects.has(oid)) {
        store.write(type, clone.objects.read(oid).data);
      }
    }
  });
  const commits = new Set(own.filter(({ type }) => type === "commit").map(({ oid }) => oid));
  const bases = [...commits].flatMap((oid) => readCommit(store, oid).parents)
    .filter((oid) => !commits.has(oid));
  return {
    ...origin,
    async fetch(wants, into, options) {
      const known = new Set(wants.flatMap((oid) => commits.has(oid) ? bases : oid));
      if (known.size > 0) await origin.fetch([...known], into, options);
    },
  };
}

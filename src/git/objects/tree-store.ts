/** Stores the new objects of a merged tree in a clone. */
import { AgentqError, orElse } from "../../errors.ts";
import type { ObjectStore } from "./odb.ts";
import { isGitlinkMode, isTreeMode, parseTree } from "./tree.ts";
import type { ObjectReader, Oid } from "../types.ts";
import { throwIfMissing } from "./missing-blobs.ts";

/**
 * Copies the objects that `store` lacks from `source`, in one batch. It covers everything reachable from `tree` and
 * from the entries in `others`. A tree that `store` already has is assumed to be complete.
 * @throws `object-missing` if objects are in neither (details.oids lists all, and nothing is stored), `io-error`
 */
export function storeTree(
  store: ObjectStore,
  source: ObjectReader,
  tree: Oid,
  others: readonly { readonly mode: number; readonly oid: Oid }[] = [],
): void {
  if (source === store) return;
  const missing = new Set<Oid>();
  store.batch(() => {
    const add = (mode: number, oid: Oid): void => {
      if (isGitlinkMode(mode) || store.has(oid)) return;
      const object = orElse(null, () => source.read(oid), "object-missing");
      if (object === null) return void missing.add(oid);
      if (object.large) return store.writeChunked(object.large);
      const { type, data } = object;
      if (isTreeMode(mode)) {
        for (const entry of parseTree(data, oid)) add(entry.mode, entry.oid);
      }
      if (store.write(type, data) !== oid) {
        throw new AgentqError("internal", `Object ${oid} does not match its id.`);
      }
    };
    add(0o40000, tree);
    for (const { mode, oid } of others) add(mode, oid);
    const oids = [...missing];
    throwIfMissing(oids, `objects of the tree ${tree} are missing, ${oids[0]} first`);
  });
}

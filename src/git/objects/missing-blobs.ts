/** Reports all blobs that a partial clone lacks in one error, so that one fetch can get them. */
import { AgentqError } from "../../errors.ts";
import type { Repository } from "../repository/repository.ts";
import { isGitlinkMode } from "./tree.ts";
import type { TreeLeaf } from "../index/tree-leaves.ts";
import type { ObjectReader, ObjectType, Oid } from "../types.ts";

/** Returns the name of a partial clone's promisor remote, or null if the clone is not partial. */
export function promisorOf({ config }: Pick<Repository, "config">): string | null {
  return config.get("extensions.partialClone") ??
    config.subsections("remote").find((name) => config.getBoolean(`remote.${name}.promisor`)) ??
    null;
}

/**
 * Checks, in a partial clone only, that the blobs of `leaves` are in `objects`.
 * @throws `object-missing` with every missing id in details.oids
 */
export function refuseMissing(
  repository: Pick<Repository, "config">,
  leaves: readonly TreeLeaf[],
  objects: ObjectReader,
): void {
  if (promisorOf(repository) === null) return;
  const wanted = new Set(leaves.filter(({ mode }) => !isGitlinkMode(mode)).map(({ oid }) => oid));
  const oids = objects.lacking?.([...wanted]) ?? [...wanted].filter((oid) => !objects.has(oid));
  throwIfMissing(oids, "blobs of the tree have not been fetched");
}

/** Checks that all blobs of a push are present. @throws `object-missing` with every missing id in details.oids */
export function refuseUnsendable(
  list: readonly { oid: Oid; type: ObjectType }[],
  objects: ObjectReader,
): void {
  const oids = list.filter(({ oid, type }) => type === "blob" && !objects.has(oid)).map(({ oid }) =>
    oid
  );
  throwIfMissing(oids, "blobs to be pushed have not been fetched");
}

/** @throws `object-missing` that counts `oids`, followed by `what`, unless there are none */
export function throwIfMissing(oids: readonly Oid[], what: string): void {
  if (oids.length === 0) return;
  throw new AgentqError("object-missing", `${oids.length} ${what}.`, {
    details: { oid: oids[0], oids },
  });
}

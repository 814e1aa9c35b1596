/** Parses annotated tags and peels a tag to the object that it finally points to. */
import { AgentqError } from "../../errors.ts";
import { asBuffer } from "./oid.ts";
import type { ObjectReader, ObjectType, Oid } from "../types.ts";
import { OID_PATTERN } from "./object-format.ts";

const HEADER = new RegExp(`^object (${OID_PATTERN})\ntype (?:commit|tree|blob|tag)\ntag `);

/** The object that an annotated tag points to. `oid` is used only in errors. @throws `repository-corrupt` */
export function taggedObject(content: Uint8Array, oid: Oid): Oid {
  const object = HEADER.exec(asBuffer(content).toString("latin1"))?.[1];
  if (object !== undefined) return object;
  throw new AgentqError("repository-corrupt", `Tag ${oid} is malformed.`, { details: { oid } });
}

/** Follows annotated tags from `oid` and returns the first object that is not a tag. */
export function peel(reader: ObjectReader, oid: Oid): { oid: Oid; type: ObjectType } {
  // Tags cannot form a cycle, so the limit matters only for a corrupt store.
  for (let depth = 0; depth < 1000; depth++) {
    const { type } = reader.stat(oid);
    if (type !== "tag") return { oid, type };
    oid = taggedObject(reader.read(oid).data, oid);
  }
  throw new AgentqError("repository-corrupt", `Tag ${oid} leads through more than 1000 tags.`);
}

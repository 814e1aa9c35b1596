/** Parses annotated tags and peels a tag to the object that it finally points to. */
import { AgentqError } from "../../errors.ts";
import { asBuffer } from "./oid.ts";
import type { ObjectReader, ObjectType, Oid } from "../types.ts";
import { OID_PATTERN } from "./object-format.ts";

const HEADER = new RegExp(
  `^object (${OID_PATTERN})\ntype (commit|tree|blob|tag)\ntag ([^\n]*)(?:\n|$)`,
);

export interface Tag {
  readonly object: Oid;
  readonly type: ObjectType;
  readonly name: string;
  /** The identity line, or null for very old tags, which have none. */
  readonly tagger: string | null;
  readonly message: Uint8Array;
}

/** Parses an annotated tag. `oid` is used only in errors. @throws `repository-corrupt` */
export function parseTag(content: Uint8Array, oid?: Oid): Tag {
  const data = asBuffer(content);
  const blank = data.indexOf("\n\n");
  const head = data.toString("latin1", 0, blank < 0 ? data.length : blank + 1);
  const match = HEADER.exec(
    head,
  );
  if (!match) {
    throw new AgentqError("repository-corrupt", `Tag ${oid ?? "(unnamed)"} is malformed.`, {
      details: oid === undefined ? {} : { oid },
    });
  }
  return {
    object: match[1]!,
    type: match[2] as ObjectType,
    name: match[3]!,
    tagger: /^tagger (.*)$/m.exec(head)?.[1] ?? null,
    message: data.subarray(blank < 0 ? data.length : blank + 2),
  };
}

/** Follows annotated tags from `oid` and returns the first object that is not a tag. */
export function peel(reader: ObjectReader, oid: Oid): { oid: Oid; type: ObjectType } {
  // Tags cannot form a cycle, so the limit matters only for a corrupt store.
  for (let depth = 0; depth < 1000; depth++) {
    const { type } = reader.stat(oid);
    if (type !== "tag") return { oid, type };
    oid = parseTag(reader.read(oid).data, oid).object;
  }
  throw new AgentqError("repository-corrupt", `Tag ${oid} leads through more than 1000 tags.`);
}

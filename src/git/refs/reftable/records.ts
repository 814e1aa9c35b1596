/**
 * Encodes a change of refs as records. Each record fits into one block of the repository's size, because git could
 * not compact the stack otherwise.
 */
import { Buffer } from "node:buffer";
import { AgentqError } from "../../../errors.ts";
import { byteString } from "../../../platform/fs/path-bytes.ts";
import type { Oid } from "../../types.ts";
import type { RefValue } from "../refs.ts";
import {
  DELETION,
  newRecord,
  PEELED,
  SYMBOLIC,
  type TableHeader,
  type TableRecord,
  VALUE,
  varint,
  withLength,
} from "./format.ts";
import { BLOCK_OVERHEAD_BYTES } from "./table-writer.ts";

export interface RefEdit {
  readonly name: string;
  /** Null deletes the ref and its log. */
  readonly value: RefValue | null;
  /** The object that an annotated tag leads to. */
  readonly peeled?: Oid | null;
}

export interface LogEdit {
  readonly name: string;
  readonly old: Oid | null;
  readonly new: Oid;
  /** `Name <mail>`, a byte string. */
  readonly identity: string;
  readonly message: string;
}

/** @throws `ref-name-invalid` if the name is too long */
export function refRecord({ name, value, peeled }: RefEdit, header: TableHeader): TableRecord {
  const [key, index] = [byteString(name), header.maxIndex];
  if (value === null) return newRecord(key, DELETION, index);
  const record = value.oid === undefined
    ? newRecord(key, SYMBOLIC, index, withLength(Buffer.from(value.target)))
    : peeled
    ? newRecord(key, PEELED, index, encodeIds([value.oid, peeled], header))
    : newRecord(key, VALUE, index, encodeIds([value.oid], header));
  roomAfter(name, key.length + record.end, header);
  return record;
}

/** Cuts the message to half a block, as git does. @throws `ref-name-invalid` if the name is too long */
export function logRecord(log: LogEdit, header: TableHeader): TableRecord {
  const order = Buffer.alloc(8);
  order.writeBigInt64BE(~BigInt(header.maxIndex));
  const key = `${byteString(log.name)}\0${order.toString("latin1")}`;
  const [, name = log.identity, mail = ""] = /^([^<]*?) ?<([^>]*)>/.exec(log.identity) ?? [];
  const fields = Buffer.concat([
    encodeIds([log.old ?? "0".repeat(log.new.length), log.new], header),
    withLength(Buffer.from(name, "latin1")),
    withLength(Buffer.from(mail, "latin1")),
    Buffer.from(varint(Math.floor(Date.now() / 1000))),
    // The time zone is UTC, as in reflogTime().
    Buffer.alloc(2),
  ]);
  const room = roomAfter(log.name, key.length + fields.length, header);
  const message = Buffer.alloc(Math.min(room, header.blockSize >> 1));
  // This writes only whole characters.
  const length = message.write(log.message.replace(/\s+/g, " ").trim());
  const line = Buffer.concat([message.subarray(0, length), Buffer.from("\n")]);
  return newRecord(key, VALUE, 0, Buffer.concat([fields, withLength(line)]));
}

function encodeIds(oids: readonly Oid[], { idBytes }: TableHeader): Buffer {
  const bytes = Buffer.from(oids.join(""), "hex");
  if (bytes.length === oids.length * idBytes) return bytes;
  throw new AgentqError("internal", `${oids.join(" or ")} is not an id of this repository.`);
}

/** The bytes that remain in a block after a record of this size. */
function roomAfter(name: string, bytes: number, { blockSize }: TableHeader): number {
  const room = blockSize - BLOCK_OVERHEAD_BYTES - bytes;
  if (room >= 0) return room;
  throw new AgentqError(
    "ref-name-invalid",
    `The record of ${name} does not fit into a reftable block of ${blockSize} bytes.`,
    { hint: "Use a shorter name, or raise git's reftable.blockSize.", details: { ref: name } },
  );
}

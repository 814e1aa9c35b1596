/** Object ids: hashes content, and converts between hex and the bytes stored in packs and trees. */
import { Buffer } from "node:buffer";
import { AgentqError } from "../../errors.ts";
import { createHash, hash } from "../../platform/hash.ts";
import type { ObjectFormat, ObjectType, Oid } from "../types.ts";
import { formatOf, SHA1, WHOLE_OID } from "./object-format.ts";

/** Git's null id with SHA-1, which stands for a nonexistent old or new value of a ref. */
export const ZERO_OID: Oid = SHA1.zero;

/** True for 40 or 64 lowercase hex digits. */
export function isOid(text: string): text is Oid {
  return WHOLE_OID.test(text);
}

/** An id as messages and suggested commands show it. Do not use it in a stored name. */
export function shortOid(oid: Oid): string {
  return oid.slice(0, 12);
}

/** The id that `git hash-object -t type` gives for this content. */
export function hashObject(type: ObjectType, data: Uint8Array, format: ObjectFormat = SHA1): Oid {
  const header = `${type} ${data.length}\0`;
  if (data.length > SMALL) return createHash(format.name).update(header).update(data).digest("hex");
  // For a small object, copying it and hashing in one call takes half as long as creating a hash object.
  scratch.write(header, "latin1");
  scratch.set(data, header.length);
  return hash(format.name, scratch.subarray(0, header.length + data.length));
}

const SMALL = 16 * 1024;
/** Room for a small object and its header. */
const scratch: Buffer = Buffer.allocUnsafeSlow(SMALL + 32);

/** Whether `oid` is the id of this content. */
export function hasId(type: ObjectType, data: Uint8Array, oid: Oid): boolean {
  return hashObject(type, data, formatOf(oid)) === oid;
}

/** The error for an object that another one, or a ref, takes for the type `wanted`. */
export function wrongType(oid: Oid, type: ObjectType, wanted: ObjectType): AgentqError {
  return new AgentqError("repository-corrupt", `Object ${oid} is a ${type}, not a ${wanted}.`, {
    details: { oid },
  });
}

/** Returns the id at `offset` in hex. */
export function oidAt(bytes: Buffer, offset: number, format: ObjectFormat = SHA1): Oid {
  return bytes.toString("hex", offset, offset + format.bytes);
}

/** The bytes of an id. */
export function oidBytes(oid: Oid): Buffer {
  return Buffer.from(oid, "hex");
}

/** A view of the same memory with Buffer's methods, without copying. */
export function asBuffer(data: Uint8Array): Buffer {
  return Buffer.isBuffer(data) ? data : Buffer.from(data.buffer, data.byteOffset, data.byteLength);
}

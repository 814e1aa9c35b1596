/** Reads a whole pack index, to learn where each entry of the pack begins and ends. */
import type { Buffer } from "node:buffer";
import fs from "node:fs";
import { createHash } from "../../platform/hash.ts";
import { oidAt } from "../objects/oid.ts";
import type { ObjectFormat, Oid } from "../types.ts";
import type { PackedEntry } from "./pack-write.ts";

export interface LocatedEntry extends PackedEntry {
  readonly end: number;
}

const MAGIC = 0xff744f63;
/** The ids follow the magic number, the version and the fan-out table. */
const IDS = 8 + 1024;
const LARGE_OFFSET = 0x80000000;

function isIntact(index: Buffer, { name, bytes }: ObjectFormat): boolean {
  return index.length >= IDS + 2 * bytes &&
    index.readUInt32BE(0) === MAGIC && index.readUInt32BE(4) === 2 &&
    createHash(name).update(index.subarray(0, -bytes)).digest().equals(index.subarray(-bytes));
}

/**
 * The wanted entries of a pack, in its order. There are none if the index is damaged, or is of version 1, without CRCs.
 * @param name the pack's path without its suffix
 */
export function locateEntries(
  name: string,
  wanted: ReadonlySet<Oid>,
  format: ObjectFormat,
): LocatedEntry[] {
  const index = fs.readFileSync(`${name}.idx`);
  if (!isIntact(index, format)) return [];
  const count = index.readUInt32BE(IDS - 4);
  const crcs = IDS + count * format.bytes;
  const [small, large] = [crcs + count * 4, crcs + count * 8];
  const offsets = new Float64Array(count).map((_, row) => {
    const value = index.readUInt32BE(small + row * 4);
    if (value < LARGE_OFFSET) return value;
    return Number(index.readBigUInt64BE(large + (value - LARGE_OFFSET) * 8));
  });
  const rows = new Uint32Array(count).map((_, row) => row).sort((a, b) =>
    offsets[a]! - offsets[b]!
  );
  const trailer = fs.statSync(`${name}.pack`).size - format.bytes;
  const entries: LocatedEntry[] = [];
  rows.forEach((row, i) => {
    const oid = oidAt(index, IDS + row * format.bytes, format);
    if (!wanted.has(oid)) return;
    const end = i + 1 < count ? offsets[rows[i + 1]!]! : trailer;
    entries.push({ oid, offset: offsets[row]!, end, crc: index.readUInt32BE(crcs + row * 4) });
  });
  return entries;
}

/**
 * Writes one table (format.ts). Ref blocks are aligned, and a section of several blocks gets an index of one block.
 * The optional object blocks are left out.
 */
import { Buffer } from "node:buffer";
import { AgentqError } from "../../../errors.ts";
import { crc32, deflate } from "../../../platform/compress.ts";
import {
  FOOTER_TAIL_BYTES,
  INDEX_BLOCK,
  LOG_BLOCK,
  MAX_BLOCK_BYTES,
  newRecord,
  REF_BLOCK,
  type Section,
  type TableHeader,
  type TableRecord,
  varint,
} from "./format.ts";

export type Sections = Readonly<Record<Section, readonly TableRecord[]>>;

const RESTART_INTERVAL = 16;
const MAX_RESTARTS = 0xffff;
/** An upper bound on what a block with one record takes besides that record's key and value. */
export const BLOCK_OVERHEAD_BYTES = 56;

/** The records of each section are sorted by key. The block size grows if a record or an index needs that. */
export function serializeTable(header: TableHeader, sections: Sections): Buffer {
  for (let { blockSize } = header;; blockSize = Math.min(2 * blockSize, MAX_BLOCK_BYTES)) {
    const table = layOut({ ...header, blockSize }, sections);
    if (table !== null) return table;
    if (blockSize === MAX_BLOCK_BYTES) {
      throw new AgentqError("repository-unsupported", "A reftable record exceeds 16 MiB.");
    }
  }
}

/** Returns null if the blocks are too small. */
function layOut(header: TableHeader, sections: Sections): Buffer | null {
  const head = serializeHeader(header);
  const parts = [head];
  let size = head.length;

  /** Appends a block with as many records from `from` on as fit, and returns its position and their number. */
  function addBlock(
    type: number,
    records: readonly TableRecord[],
    from: number,
    isAligned: boolean,
  ) {
    const isFirst = size === head.length;
    const padding = isAligned && !isFirst
      ? (header.blockSize - size % header.blockSize) % header.blockSize
      : 0;
    const position = isFirst ? 0 : size + padding;
    const { bytes, count } = serializeBlock(type, records, from, isFirst ? size : 0, header);
    parts.push(Buffer.alloc(padding), bytes);
    size += padding + bytes.length;
    return { position, count };
  }

  function addSection(type: Section): { start: number; index: number } | null {
    const records = sections[type];
    const isAligned = type === REF_BLOCK;
    const entries: TableRecord[] = [];
    for (let next = 0; next < records.length;) {
      const { position, count } = addBlock(type, records, next, isAligned);
      if (count === 0) return null;
      next += count;
      entries.push(newRecord(records[next - 1]!.key, 0, position));
    }
    const start = entries[0]?.number ?? 0;
    if (entries.length < 2) return { start, index: 0 };
    const { position, count } = addBlock(INDEX_BLOCK, entries, 0, isAligned);
    return count === entries.length ? { start, index: position } : null;
  }

  const refs = addSection(REF_BLOCK);
  const logs = refs && addSection(LOG_BLOCK);
  if (refs === null || logs === null) return null;
  const footer = Buffer.concat([head, Buffer.alloc(FOOTER_TAIL_BYTES)]);
  [refs.index, 0, 0, logs.start, logs.index].forEach((position, field) =>
    footer.writeBigUInt64BE(BigInt(position), head.length + 8 * field)
  );
  footer.writeUInt32BE(crc32(footer.subarray(0, -4)) >>> 0, footer.length - 4);
  return Buffer.concat([...parts, footer]);
}

function serializeHeader({ idBytes, blockSize, minIndex, maxIndex }: TableHeader): Buffer {
  const isSha1 = idBytes === 20;
  const head = Buffer.alloc(isSha1 ? 24 : 28);
  head.write("REFT", "latin1");
  head[4] = isSha1 ? 1 : 2;
  head.writeUIntBE(blockSize, 5, 3);
  head.writeBigUInt64BE(BigInt(minIndex), 8);
  head.writeBigUInt64BE(BigInt(maxIndex), 16);
  if (!isSha1) head.write("s256", 24, "latin1");
  return head;
}

/** @param offset the length of the table's header if this is the first block, and otherwise 0 */
function serializeBlock(
  type: number,
  records: readonly TableRecord[],
  from: number,
  offset: number,
  { blockSize, minIndex }: TableHeader,
): { bytes: Buffer; count: number } {
  const block = Buffer.allocUnsafe(Math.max(blockSize, BLOCK_OVERHEAD_BYTES));
  const restarts: number[] = [];
  let [at, count] = [offset + 4, 0];
  for (; from + count < records.length; count++) {
    const { key, type: recordType, number, data, start, end } = records[from + count]!;
    const isRestart = count % RESTART_INTERVAL === 0 && restarts.length < MAX_RESTARTS;
    const shared = isRestart ? 0 : sharedLength(records[from + count - 1]!.key, key);
    const before = [...varint(shared), ...varint((key.length - shared) * 8 + recordType)];
    const after = type === LOG_BLOCK ? [] : varint(type === REF_BLOCK ? number - minIndex : number);
    const length = before.length + key.length - shared + after.length + end - start;
    if (at + length + 3 * (restarts.length + 1) + 2 > blockSize) break;
    if (isRestart) restarts.push(at);
    for (const byte of before) block[at++] = byte;
    at += block.write(key.slice(shared), at, "latin1");
    for (const byte of after) block[at++] = byte;
    at += data.copy(block, at, start, end);
  }
  for (const restart of restarts) at = block.writeUIntBE(restart, at, 3);
  at = block.writeUInt16BE(restarts.length, at);
  block[offset] = type;
  block.writeUIntBE(at, offset + 1, 3);
  const [head, body] = [block.subarray(offset, offset + 4), block.subarray(offset + 4, at)];
  return { bytes: Buffer.concat([head, type === LOG_BLOCK ? deflate(body) : body]), count };
}

function sharedLength(one: string, other: string): number {
  let length = 0;
  while (length < one.length && one.charCodeAt(length) === other.charCodeAt(length)) length++;
  return length;
}

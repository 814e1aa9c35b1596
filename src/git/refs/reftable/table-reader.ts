/**
 * Reads one table (format.ts). A lookup follows the table's index, so it reads only a few blocks of a large file.
 * Every length and position is checked against the file before it is used.
 */
import type { Buffer } from "node:buffer";
import { nodeZlib } from "../../../platform/builtins.ts";
import { crc32 } from "../../../platform/compress.ts";
import {
  Cursor,
  FOOTER_TAIL_BYTES,
  FormatError,
  INDEX_BLOCK,
  LOG_BLOCK,
  PEELED,
  REF_BLOCK,
  type Section,
  SYMBOLIC,
  type TableHeader,
  type TableRecord,
  VALUE,
} from "./format.ts";
import { lowerBound } from "../../lower-bound.ts";

/** A table is of a kind that this version cannot read. The message completes the sentence "The table …". */
export class UnsupportedTable extends Error {}

export interface TableSource {
  readonly size: number;
  /** Returns exactly these bytes, which lie within `size`. */
  read(at: number, length: number): Buffer;
}

export interface Table extends TableHeader {
  readonly size: number;
  /**
   * The records whose keys begin with `prefix`, in order, with the deletions.
   * @throws FormatError, UnsupportedTable
   */
  list(section: Section, prefix: string): TableRecord[];
  /** @throws as `list` */
  find(section: Section, key: string): TableRecord | undefined;
}

interface Block {
  readonly type: number;
  readonly records: readonly TableRecord[];
  /** The position of the following block. */
  readonly next: number;
  /** An estimate of the memory that the records take. */
  readonly cost: number;
}

/** Where a section's blocks are. `index` is 0 if it has no index. */
interface Extent {
  readonly start: number;
  readonly index: number;
  readonly end: number;
}

/** Keys share prefixes and logs are deflated, so a small file could otherwise fill the memory. */
const MAX_DECODED_MIB = 256;
const RECORD_COST = 64;
const CACHED_BLOCKS = 64;
const CACHED_BLOCK_COST = 256 * 1024;
const ID_BYTES: ReadonlyMap<string, number> = new Map([["sha1", 20], ["s256", 32]]);

/** Checks the header and the footer. @throws FormatError, UnsupportedTable */
export function openTable(source: TableSource): Table {
  const { header, headerBytes, extents } = readFrame(source);
  const cache = new Map<number, Block>();

  function blockAt(start: number, end: number): Block {
    const block = cache.get(start) ?? readBlock(source, header, start, start || headerBytes, end);
    if (cache.size > CACHED_BLOCKS) cache.clear();
    if (block.cost <= CACHED_BLOCK_COST) cache.set(start, block);
    return block;
  }

  /** The position of the first block that may have `key` or a later one. */
  function seek(section: Section, key: string): number {
    const { start, index, end } = extents[section];
    // The top level of an index may take several blocks.
    for (let at = index; index > 0 && at < end;) {
      const { type, records, next } = blockAt(at, end);
      if (type !== INDEX_BLOCK) throw new FormatError("its index is missing");
      const entry = records[firstFrom(records, key)];
      if (entry !== undefined) return descend(at, entry);
      at = next;
    }
    return index > 0 ? end : start;

    function descend(from: number, entry: TableRecord): number {
      for (let [above, { number: at, key: last }] = [from, entry];;) {
        const block = at >= start && at < above ? blockAt(at, end) : null;
        if (block === null || block.records.at(-1)!.key !== last) {
          throw new FormatError("its index does not match its blocks");
        }
        if (block.type !== INDEX_BLOCK) return at;
        above = at;
        ({ number: at, key: last } = block.records[firstFrom(block.records, key)]!);
      }
    }
  }

  /** The records from `first` on, for as long as they match. */
  function scan(section: Section, first: string, matches: (key: string) => boolean): TableRecord[] {
    const { index, end } = extents[section];
    const found: TableRecord[] = [];
    let [total, previous] = [0, ""];
    for (let at = seek(section, first); at < end;) {
      const { type, records, next, cost } = blockAt(at, end);
      if (type === INDEX_BLOCK && index > 0) break;
      if (type !== section) throw new FormatError("a block is in the wrong section");
      if (records[0]!.key <= previous) throw new FormatError("its blocks are not sorted");
      checkCost(total += cost);
      for (let i = firstFrom(records, first); i < records.length; i++) {
        if (!matches(records[i]!.key)) return found;
        found.push(records[i]!);
      }
      [at, previous] = [next, records.at(-1)!.key];
    }
    return found;
  }

  return {
    ...header,
    size: source.size,
    list: (section, prefix) => scan(section, prefix, (key) => key.startsWith(prefix)),
    find: (section, wanted) => scan(section, wanted, (key) => key === wanted)[0],
  };
}

function readFrame(
  { size, read }: TableSource,
): { header: TableHeader; headerBytes: number; extents: Record<Section, Extent> } {
  const head = read(0, Math.min(size, 29));
  if (head.length < 29 || head.toString("latin1", 0, 4) !== "REFT" || head[4] === 0) {
    throw new FormatError("it has no reftable header");
  }
  const version = head[4]!;
  if (version > 2) throw new UnsupportedTable(`has version ${version} of the reftable format`);
  const headerBytes = version === 1 ? 24 : 28;
  const footerAt = size - headerBytes - FOOTER_TAIL_BYTES;
  if (footerAt < headerBytes) throw new FormatError("it is cut off");
  const footer = read(footerAt, size - footerAt);
  if (
    !footer.subarray(0, headerBytes).equals(head.subarray(0, headerBytes)) ||
    crc32(footer.subarray(0, -4)) >>> 0 !== footer.readUInt32BE(footer.length - 4)
  ) throw new FormatError("its footer does not match its header or its checksum");
  const hash = version === 1 ? "sha1" : head.toString("latin1", 24, 28);
  const idBytes = ID_BYTES.get(hash);
  if (idBytes === undefined) throw new UnsupportedTable(`uses the hash ${JSON.stringify(hash)}`);

  const [minIndex, maxIndex] = [Number(head.readBigUInt64BE(8)), Number(head.readBigUInt64BE(16))];
  if (minIndex > maxIndex || maxIndex >= Number.MAX_SAFE_INTEGER) {
    throw new FormatError("its update indexes are out of range");
  }
  const position = (field: number, shift = 0n): number => {
    const at = Number(footer.readBigUInt64BE(headerBytes + 8 * field) >> shift);
    if (at >= footerAt) throw new FormatError("its footer points outside the file");
    return at;
  };
  const [refIndex, objects, logs, logIndex] = [
    position(0),
    position(1, 5n),
    position(3),
    position(4),
  ];
  const none: Extent = { start: 0, index: 0, end: 0 };
  const isLogOnly = head[headerBytes] === LOG_BLOCK && logs <= headerBytes;
  const extents = {
    [REF_BLOCK]: isLogOnly || footerAt === headerBytes
      ? none
      : { start: 0, index: refIndex, end: objects || logs || footerAt },
    [LOG_BLOCK]: isLogOnly || logs > 0 ? { start: logs, index: logIndex, end: footerAt } : none,
  };
  const header = { idBytes, blockSize: head.readUIntBE(5, 3), minIndex, maxIndex };
  // A damaged type must not make a table of refs pass for one without any.
  if (isLogOnly) readBlock({ size, read }, header, logs, headerBytes, footerAt);
  return { header, headerBytes, extents };
}

/**
 * @param start the position from which the block's length counts
 * @param typeAt the position of its type, which is after the header in the first block
 * @param end the end of its section
 */
function readBlock(
  { read }: TableSource,
  header: TableHeader,
  start: number,
  typeAt: number,
  end: number,
): Block {
  const bodyAt = typeAt + 4;
  if (bodyAt > end) throw new FormatError("a block is cut off");
  const head = read(typeAt, 4);
  const [type, length] = [head[0]!, head.readUIntBE(1, 3)];
  if (![REF_BLOCK, LOG_BLOCK, INDEX_BLOCK].includes(type)) {
    throw new FormatError("a block has an unknown type");
  }
  const bodyBytes = start + length - bodyAt;
  if (bodyBytes < 5 || type !== LOG_BLOCK && start + length > end) {
    throw new FormatError("a block has an impossible length");
  }
  if (type === LOG_BLOCK) {
    // Deflating can make data a little larger.
    const input = read(bodyAt, Math.min(end - bodyAt, bodyBytes + (bodyBytes >> 2) + 64));
    const { body, consumed } = inflateBlock(input, bodyBytes);
    return { type, next: bodyAt + consumed, ...parseRecords(type, body, bodyAt - start, header) };
  }
  // One more byte tells whether padding follows.
  const bytes = read(bodyAt, Math.min(end - bodyAt, bodyBytes + 1));
  const unit = bytes[bodyBytes] === 0 && header.blockSize || 1;
  return {
    type,
    next: start + Math.ceil(length / unit) * unit,
    ...parseRecords(type, bytes.subarray(0, bodyBytes), bodyAt - start, header),
  };
}

function inflateBlock(input: Buffer, length: number): { body: Buffer; consumed: number } {
  let result: { buffer: Buffer; engine: { bytesWritten: number } };
  try {
    const options = { info: true, maxOutputLength: length };
    result = nodeZlib().inflateSync(input, options) as unknown as typeof result;
  } catch (cause) {
    throw new FormatError("a log block cannot be inflated", { cause });
  }
  if (result.buffer.length !== length) throw new FormatError("a log block has the wrong length");
  return { body: result.buffer, consumed: result.engine.bytesWritten };
}

/** @param offset the position of `data` in its block, from which restart offsets count */
function parseRecords(
  block: number,
  data: Buffer,
  offset: number,
  { idBytes, minIndex }: TableHeader,
): Pick<Block, "records" | "cost"> {
  const restartsAt = data.length - 2 - 3 * data.readUInt16BE(data.length - 2);
  if (restartsAt <= 0) throw new FormatError("a block has no records");
  const text = data.toString("latin1");
  const cursor = new Cursor(data, 0, restartsAt);
  const records: TableRecord[] = [];
  let [previous, cost, restart] = ["", data.length, restartsAt];
  while (cursor.at < restartsAt) {
    if (restart < data.length - 2 && data.readUIntBE(restart, 3) === offset + cursor.at) {
      restart += 3;
    }
    const shared = cursor.varint();
    const lengthAndType = cursor.varint();
    const type = lengthAndType % 8;
    const suffixAt = cursor.skip((lengthAndType - type) / 8);
    const key = previous.slice(0, shared) + text.slice(suffixAt, cursor.at);
    if (shared > previous.length || key <= previous) {
      throw new FormatError("its keys are not sorted");
    }
    checkCost(cost += key.length + RECORD_COST);
    const number = block === LOG_BLOCK ? 0 : cursor.varint() + (block === REF_BLOCK ? minIndex : 0);
    const start = cursor.at;
    skipValue(cursor, block, type, idBytes);
    records.push({ key, type, number, data, start, end: cursor.at });
    previous = key;
  }
  if (restart !== data.length - 2) throw new FormatError("a restart offset points to no record");
  return { records, cost };
}

function skipValue(cursor: Cursor, block: number, type: number, idBytes: number): void {
  if (type === 0) return;
  if (block === REF_BLOCK && type === VALUE) cursor.skip(idBytes);
  else if (block === REF_BLOCK && type === PEELED) cursor.skip(2 * idBytes);
  else if (block === REF_BLOCK && type === SYMBOLIC) cursor.skip(cursor.varint());
  else if (block === LOG_BLOCK && type === VALUE) readLogValue(cursor, idBytes);
  else throw new FormatError("a record has an unknown type");
}

/** Passes over a log entry, and returns its time and the position of its message. */
export function readLogValue(
  cursor: Cursor,
  idBytes: number,
): { seconds: number; messageAt: number } {
  const skipText = (): number => cursor.skip(cursor.varint());
  cursor.skip(2 * idBytes);
  skipText(); // The name.
  skipText(); // The mail address.
  const seconds = cursor.varint();
  cursor.skip(2); // The time zone.
  return { seconds, messageAt: skipText() };
}

function checkCost(bytes: number): void {
  if (bytes <= MAX_DECODED_MIB * 2 ** 20) return;
  throw new UnsupportedTable(`needs more than ${MAX_DECODED_MIB} MiB of memory for one listing`);
}

/** The index of the first record whose key is at least `key`. */
const firstFrom = (records: readonly TableRecord[], key: string): number =>
  lowerBound(records.length, (i) => records[i]!.key < key);

/**
 * The parts of git's reftable format (`technical/reftable` in git's documentation) that reading and writing share.
 *
 *   header │ ref blocks │ ref index │ object blocks and their index │ deflated log blocks │ log index │ footer
 *
 * A block is its type, its length, records sorted by key, and restart offsets. The first block includes the header.
 */
import { Buffer } from "node:buffer";

export const REF_BLOCK = 0x72;
export const LOG_BLOCK = 0x67;
export const INDEX_BLOCK = 0x69;
export type Section = typeof REF_BLOCK | typeof LOG_BLOCK;

/** The types of records. A log entry has the type `VALUE`. */
export const DELETION = 0;
export const VALUE = 1;
export const PEELED = 2;
export const SYMBOLIC = 3;

export const MAX_BLOCK_BYTES = 0xffffff;
/** The footer repeats the header, and then has five positions and a checksum. */
export const FOOTER_TAIL_BYTES = 44;

export interface TableRecord {
  /** A byte string: a ref's name. In a log, a NUL and the inverted update index follow. */
  readonly key: string;
  readonly type: number;
  /** A ref's update index, or the position that an index record points to. It is 0 in a log. */
  readonly number: number;
  /** The encoded value is `data` from `start` to `end`. */
  readonly data: Buffer;
  readonly start: number;
  readonly end: number;
}

export interface TableHeader {
  /** The length of an object id: 20 for SHA-1 and 32 for SHA-256. */
  readonly idBytes: number;
  /** 0 if the blocks are not aligned. */
  readonly blockSize: number;
  readonly minIndex: number;
  readonly maxIndex: number;
}

/** A table breaks the format. The message completes the sentence "The table is damaged: …". */
export class FormatError extends Error {}

/** Reads the fields of `data` in order, up to `end`. @throws FormatError */
export class Cursor {
  readonly data: Buffer;
  readonly end: number;
  at: number;

  constructor(data: Buffer, at: number, end: number) {
    this.data = data;
    this.at = at;
    this.end = end;
  }

  /** Passes over `length` bytes, and returns where they begin. */
  skip(length: number): number {
    const start = this.at;
    if (length > this.end - start) throw new FormatError("a record is cut off");
    this.at += length;
    return start;
  }

  varint(): number {
    for (let value = -1;;) {
      const byte = this.data[this.skip(1)]!;
      value = (value + 1) * 128 + (byte & 127);
      if (value > Number.MAX_SAFE_INTEGER) throw new FormatError("a number is too large");
      if (byte < 128) return value;
    }
  }

  /** Reads a length, and that many bytes as UTF-8. */
  text(): string {
    return this.data.toString("utf8", this.skip(this.varint()), this.at);
  }
}

export function varint(value: number): number[] {
  const bytes = [value % 128];
  for (let rest = Math.floor(value / 128); rest > 0; rest = Math.floor((rest - 1) / 128)) {
    bytes.unshift(128 + (rest - 1) % 128);
  }
  return bytes;
}

export const withLength = (bytes: Uint8Array): Buffer =>
  Buffer.concat([Buffer.from(varint(bytes.length)), bytes]);

export function newRecord(
  key: string,
  type: number,
  number: number,
  data: Buffer = Buffer.alloc(0),
): TableRecord {
  return { key, type, number, data, start: 0, end: data.length };
}

/** Merges two sorted lists. Of two records with the same key, that of `newer` remains. */
export function mergeRecords(
  older: readonly TableRecord[],
  newer: readonly TableRecord[],
): readonly TableRecord[] {
  if (newer.length === 0) return older;
  const merged: TableRecord[] = [];
  let next = 0;
  for (const record of newer) {
    while (next < older.length && older[next]!.key < record.key) merged.push(older[next++]!);
    if (older[next]?.key === record.key) next++;
    merged.push(record);
  }
  return merged.concat(older.slice(next));
}

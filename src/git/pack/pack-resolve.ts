/**
 * Resolves the entries of a pack to objects. One pass inflates every entry. Then the deltas are applied, depth first
 * from each base.
 */
import { Buffer } from "node:buffer";
import { throwIfAborted } from "../../platform/clock.ts";
import { pacer } from "../repository/pacer.ts";
import { applyDelta, deltaResultSize } from "./delta.ts";
import { hashObject, oidAt } from "../objects/oid.ts";
import { entryAt, hashStreamed, inflate } from "./pack-entry.ts";
import { corrupt, crcOf, type PackSource, WINDOW } from "./pack-source.ts";
import { type EntryTable, TYPES } from "./pack-write.ts";
import type { ObjectFormat, ObjectReader, ObjectType, Oid, RawObject } from "../types.ts";
import { SHA1 } from "../objects/object-format.ts";
import { lowerBound } from "../lower-bound.ts";

/** Non-delta objects larger than this are hashed as a stream instead of being held in memory. */
const STREAMED = 16 * 1024 * 1024;
/** The memory budget for delta bases, in bytes. An evicted base is rebuilt when it is needed again. */
const BASE_BUDGET = 128 * 1024 * 1024;
/** With `commitsOnly`, the limit on the inflated commits that are held in memory at once. */
export const MAX_COMMIT_BYTES = 128 * 1024 * 1024;

export interface ResolveOptions {
  /** Default: SHA-1. */
  readonly format?: ObjectFormat | undefined;
  /** The source of the delta bases that a thin pack omits. */
  readonly bases?: ObjectReader;
  readonly signal?: AbortSignal;
  /** The sender's name, for error messages. */
  readonly from?: string;
  /** Hands out only commits, so that large files need not be held in memory. */
  readonly commitsOnly?: boolean;
}

/** A callback that receives each object of a pack with its content. */
export type OnObject = (oid: Oid, object: RawObject) => void;

export interface ResolvedPack {
  readonly table: EntryTable;
  /** The bases that a thin pack omitted. They must be appended to complete it. */
  readonly missingBases: ReadonlyMap<Oid, RawObject>;
}

/** A header byte and an empty zlib stream. */
const SMALLEST_ENTRY = 9;
const NONE = -1;

/** Finds the id of every object of a pack. @throws `protocol-error` */
export async function resolveAll(
  source: PackSource,
  options: ResolveOptions,
  onObject: OnObject | null,
): Promise<ResolvedPack> {
  const { from, signal, format = SHA1 } = options;
  const { bytes } = format;
  const head = source.read(0, 12);
  if (head.toString("latin1", 0, 4) !== "PACK" || ![2, 3].includes(head.readUInt32BE(4))) {
    throw corrupt(from, "is not a pack of version 2 or 3");
  }
  const count = head.readUInt32BE(8);
  if (count * SMALLEST_ENTRY > source.size) throw corrupt(from, "is cut off");
  const table = {
    ids: Buffer.alloc(count * bytes),
    offsets: new Float64Array(count),
    crcs: new Uint32Array(count),
  };
  const deltas = deltaLists(count);
  /** The type number of each entry, or 0 for a delta. */
  const types = new Uint8Array(count);
  let unresolved = 0;
  const isWanted = (type: ObjectType) =>
    onObject !== null && (!options.commitsOnly || type === "commit");
  const checkSize = (type: ObjectType, size: number) => {
    if (options.commitsOnly && type === "commit" && size > MAX_COMMIT_BYTES) {
      throw corrupt(from, `has a commit of more than ${MAX_COMMIT_BYTES} bytes`);
    }
  };
  const found = (row: number, object: RawObject): Oid => {
    const oid = hashObject(object.type, object.data, format);
    table.ids.write(oid, row * bytes, "hex");
    if (isWanted(object.type)) onObject!(oid, object);
    return oid;
  };
  // A large pack must not keep timers, such as a lock's renewal, from running.
  const pause = pacer(signal);
  let offset = 12;
  for (let row = 0; row < count; row++) {
    const entry = entryAt(source, offset, from, format);
    if ((row & 255) === 255 || entry.size > WINDOW) await pause();
    const type = TYPES[entry.type];
    if (type) checkSize(type, entry.size);
    let end: number;
    if (type && entry.size > STREAMED && !isWanted(type)) {
      const streamed = await hashStreamed(source, entry, from, signal, format);
      table.ids.write(streamed.oid, row * bytes, "hex");
      end = streamed.end;
    } else {
      const { data, consumed } = inflate(source, entry, from);
      if (type) found(row, { type, data });
      end = entry.stream + consumed;
    }
    table.offsets[row] = offset;
    table.crcs[row] = crcOf(source, offset, end);
    if (entry.base === null) types[row] = entry.type;
    else {
      unresolved++;
      deltas.add(
        row,
        typeof entry.base === "string" ? entry.base : rowAt(table.offsets, row, entry.base),
      );
    }
    offset = end;
  }
  if (offset !== source.size - bytes) throw corrupt(from, "does not end where it should");

  const contentOf = (row: number) =>
    inflate(source, entryAt(source, table.offsets[row]!, from, format), from).data;

  /** Resolves, depth first, the deltas `first` of one base and everything that is based on them. */
  async function resolve(first: number[], type: ObjectType, make: () => Uint8Array): Promise<void> {
    const stack: Frame[] = [{ row: NONE, data: null, pending: first }];
    // Only the frames from `lowest` up hold their data.
    let [held, lowest] = [0, 0];
    /** Computes the data of a frame, and evicts lower frames to stay within the budget. */
    const build = (depth: number): Uint8Array => {
      const frame = stack[depth]!;
      if (depth === 0) frame.data = make();
      else {
        const delta = contentOf(frame.row);
        checkSize(type, deltaResultSize(delta) ?? 0);
        frame.data = applyDelta(stack[depth - 1]!.data!, delta);
        if (!frame.data) throw corrupt(from, "has a delta that does not fit its base");
      }
      for (held += frame.data.length; held > BASE_BUDGET && lowest < depth - 1; lowest++) {
        held -= stack[lowest]!.data!.length;
        stack[lowest]!.data = null;
      }
      return frame.data;
    };
    while (stack.length > 0) {
      const base = stack.at(-1)!;
      const row = base.pending.pop();
      if (row === undefined) {
        held -= stack.pop()!.data?.length ?? 0;
        continue;
      }
      if (base.data === null) {
        lowest = 0;
        for (let depth = 0; depth < stack.length; depth++) {
          if (build(depth).length > WINDOW) await pause();
        }
      }
      const frame: Frame = { row, data: null, pending: [] };
      const data = build(stack.push(frame) - 1);
      frame.pending = deltas.take(row, found(row, { type, data }));
      if ((--unresolved & 255) === 255 || data.length > WINDOW) await pause();
    }
  }

  for (let row = 0; row < count && unresolved > 0; row++) {
    const type = TYPES[types[row]!];
    const first = type ? deltas.take(row, oidAt(table.ids, row * bytes, format)) : [];
    if (first.length > 0) await resolve(first, type!, () => contentOf(row));
    throwIfAborted(signal);
    if ((row & 255) === 255) await pause();
  }
  // The remaining deltas are based on objects outside the pack, or on each other.
  const missingBases = new Map<Oid, RawObject>();
  for (const base of deltas.byId.keys()) {
    if (!options.bases?.has(base)) continue;
    const object = options.bases.read(base);
    missingBases.set(base, object);
    await resolve(deltas.take(NONE, base), object.type, () => object.data);
  }
  if (unresolved > 0) {
    const [base] = deltas.byId.keys();
    if (!base) throw corrupt(from, "has deltas without their base");
    throw corrupt(from, `lacks the delta base ${base}`, undefined, { base });
  }
  return { table, missingBases };
}

interface Frame {
  /** The delta that makes this object from the frame below. */
  readonly row: number;
  data: Uint8Array | null;
  /** The rows of the deltas that are still to be applied to this object. */
  pending: number[];
}

/** Finds the row before `end` whose entry starts at `offset`. Returns NONE if there is none. */
function rowAt(offsets: Float64Array, end: number, offset: number): number {
  const row = lowerBound(end, (i) => offsets[i]! < offset);
  return row < end && offsets[row] === offset ? row : NONE;
}

/** For each base, given by its row or its id, a linked list of the rows of its deltas. */
function deltaLists(count: number) {
  const byRow = new Int32Array(count).fill(NONE);
  const byId = new Map<Oid, number>();
  const next = new Int32Array(count);
  return {
    byId,
    add(row: number, base: number | Oid): void {
      next[row] = (typeof base === "string" ? byId.get(base) : byRow[base]) ?? NONE;
      if (typeof base === "string") byId.set(base, row);
      else if (base !== NONE) byRow[base] = row;
    },
    /** Returns the rows of the deltas that are based on one object. Call it only once per row. */
    take(row: number, oid: Oid): number[] {
      const rows: number[] = [];
      for (const first of [byRow[row], byId.get(oid)]) {
        for (let at = first ?? NONE; at !== NONE; at = next[at]!) rows.push(at);
      }
      byId.delete(oid);
      return rows;
    },
  };
}

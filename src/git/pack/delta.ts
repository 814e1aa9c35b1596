/** Applies pack deltas, which consist of instructions that copy from a base or insert new bytes. */
import { Buffer } from "node:buffer";
import { MAX_OBJECT, objectTooLarge } from "../objects/object-size.ts";
import { asBuffer } from "../objects/oid.ts";

/** The maximum number of output bytes that one byte of delta instructions can produce. */
const MAX_GROWTH = 2 ** 23;

/** Reads one of the two sizes in a delta's header. Returns [value, next position], or null if it is truncated. */
function readSize(delta: Uint8Array, at: number): [number, number] | null {
  let value = 0;
  let scale = 1;
  for (;;) {
    const byte = delta[at++];
    if (byte === undefined || scale > 2 ** 49) return null;
    value += (byte & 0x7f) * scale;
    if (byte < 0x80) return [value, at];
    scale *= 128;
  }
}

/** Reads the result size from a delta's header (at most 20 bytes). Returns null if the header is malformed. */
export function deltaResultSize(delta: Uint8Array): number | null {
  const base = readSize(delta, 0);
  return base && (readSize(delta, base[1])?.[0] ?? null);
}

/** Applies a delta. Returns null if it is malformed or does not match `base`. @throws `object-too-large` */
export function applyDelta(base: Uint8Array, delta: Uint8Array): Buffer | null {
  const source = readSize(delta, 0);
  if (!source || source[0] !== base.length) return null;
  const target = readSize(delta, source[1]);
  if (!target || target[0] > delta.length * MAX_GROWTH) return null;
  if (target[0] > MAX_OBJECT) throw objectTooLarge(target[0]);
  const result = Buffer.allocUnsafe(target[0]);
  // Unlike `set`, `copy` needs no new view for each instruction.
  const [from, inserts] = [asBuffer(base), asBuffer(delta)];
  let at = target[1];
  let out = 0;
  while (at < delta.length) {
    const op = delta[at++]!;
    if (op & 0x80) {
      let offset = 0;
      let size = 0;
      if (op & 1) offset = delta[at++]!;
      if (op & 2) offset |= delta[at++]! << 8;
      if (op & 4) offset |= delta[at++]! << 16;
      if (op & 8) offset += delta[at++]! * 0x1000000;
      if (op & 16) size = delta[at++]!;
      if (op & 32) size |= delta[at++]! << 8;
      if (op & 64) size |= delta[at++]! << 16;
      if (size === 0) size = 0x10000;
      if (at > delta.length || offset + size > base.length || out + size > result.length) {
        return null;
      }
      // Most copies are short, and for those a loop is faster than a call.
      if (size < 24) { for (let i = 0; i < size; i++) result[out + i] = base[offset + i]!; }
      else from.copy(result, out, offset, offset + size);
      out += size;
    } else {
      if (op === 0 || at + op > delta.length || out + op > result.length) return null;
      if (op < 24) { for (let i = 0; i < op; i++) result[out + i] = delta[at + i]!; }
      else inserts.copy(result, out, at, at + op);
      at += op;
      out += op;
    }
  }
  return out === result.length ? result : null;
}

/**
 * Compresses and inflates small objects with Bun's own zlib functions, to avoid loading node:zlib. Those
 * functions report neither why an input is invalid nor how much they consumed, so rejected and large inputs
 * go to node:zlib.
 */
import { Buffer } from "node:buffer";
import { nodeZlib } from "./builtins.ts";

interface BunZlib {
  inflateSync?(data: Uint8Array, options: { windowBits: number }): Uint8Array;
  deflateSync?(data: Uint8Array, options: { windowBits: number; level: number }): Uint8Array;
  readonly hash?: {
    adler32(data: Uint8Array): number;
    crc32(data: Uint8Array, seed?: number): number;
  };
}

const bun = (globalThis as { Bun?: BunZlib }).Bun;

/** Inputs up to this inflate to no more than 64 MiB. */
const SMALL = 64 * 1024;
/** CMF and FLG: deflate, a window of 32 KiB, the default level. */
const HEADER = Buffer.from([0x78, 0x9c]);

/** Inflates the zlib stream at the start of `input` and verifies its checksum. Returns null if node:zlib is needed. */
export function inflateQuickly(input: Uint8Array): Buffer | null {
  if (!bun?.inflateSync || input.length > SMALL) return null;
  try {
    const data = bun.inflateSync(input, { windowBits: 15 });
    return Buffer.from(data.buffer, data.byteOffset, data.length);
  } catch {
    return null;
  }
}

/** Like {@link inflateQuickly}, but also returns null if there is data after the stream. */
export function inflateWholeQuickly(input: Uint8Array): Buffer | null {
  const data = inflateQuickly(input);
  if (data === null || !bun?.hash) return null;
  // A zlib stream ends with the checksum of its content, so any other ending means trailing data.
  const checksum = bun.hash.adler32(data);
  const end = input.length - 4;
  const ends = new DataView(input.buffer, input.byteOffset).getUint32(end) === checksum;
  return ends ? data : null;
}

/** Compresses `data` as a zlib stream. The default level, 6, is zlib's own. */
export function deflate(data: Uint8Array, level = 6): Buffer {
  if (!bun?.deflateSync || !bun.hash || data.length > SMALL) {
    return nodeZlib().deflateSync(data, { level });
  }
  const checksum = Buffer.alloc(4);
  checksum.writeUInt32BE(bun.hash.adler32(data));
  return Buffer.concat([HEADER, bun.deflateSync(data, { windowBits: -15, level }), checksum]);
}

/** Computes the CRC-32 of `data`, continuing from the CRC `before`. */
export function crc32(data: Uint8Array, before = 0): number {
  return bun?.hash ? bun.hash.crc32(data, before) : nodeZlib().crc32(data, before);
}

/** The checksum with which a zlib stream of this content ends. `before` is that of the content before it. */
export function adler32(content: Uint8Array, before = 1): number {
  if (bun?.hash && before === 1) return bun.hash.adler32(content);
  let [a, b] = [before & 0xffff, before >>> 16];
  for (let at = 0; at < content.length; a %= 65521, b %= 65521) {
    // Reducing every 3800 bytes keeps the sums within 31 bits.
    for (const end = Math.min(at + 3800, content.length); at < end; at++) b += a += content[at]!;
  }
  return b * 65536 + a;
}

/** Random access to the bytes of an incoming pack, in a file or in memory. */
import { Buffer } from "node:buffer";
import { fstatSync } from "node:fs";
import { crc32 } from "node:zlib";
import { AgentqError } from "../../errors.ts";
import { cutOff } from "../transport/pkt-line.ts";
import { readAt } from "../files.ts";

/** Bytes read at once. */
export const WINDOW = 256 * 1024;

/** A complete pack, read by position. */
export interface PackSource {
  readonly size: number;
  /** Up to `length` bytes at `offset`; fewer only at the end. */
  read(offset: number, length: number): Buffer;
}

/** Creates the error for an invalid pack. `from` names the sender. */
export function corrupt(
  from: string | undefined,
  what: string,
  cause?: unknown,
  details?: Record<string, unknown>,
): AgentqError {
  return new AgentqError("protocol-error", `The pack from ${from ?? "the server"} ${what}.`, {
    cause,
    details,
  });
}

/** Creates the error for a truncated pack, with `what` as the symptom. Without side-band, that is the only sign. */
export function packCutOff(from: string | undefined, what: string): AgentqError {
  return cutOff(`The pack from ${from ?? "the server"}`, what);
}

/** A pack in a file. */
export function fileSource(fd: number): PackSource {
  const { size } = fstatSync(fd);
  let start = 0;
  let window: Buffer = Buffer.alloc(0);
  return {
    size,
    read(offset, length) {
      const wanted = Math.max(0, Math.min(length, size - offset));
      if (offset < start || offset + wanted > start + window.length) {
        window = readAt(fd, offset, Math.min(Math.max(wanted, WINDOW), size - offset));
        start = offset;
      }
      return window.subarray(offset - start, offset - start + wanted);
    },
  };
}

/** Returns the CRC-32 of the bytes from `start` up to, but not including, `end`. */
export function crcOf(source: PackSource, start: number, end: number): number {
  let crc = 0;
  for (let at = start; at < end;) {
    const chunk = source.read(at, Math.min(WINDOW, end - at));
    crc = crc32(chunk, crc);
    at += chunk.length;
  }
  return crc;
}

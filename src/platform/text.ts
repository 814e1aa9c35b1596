/** Decoding of text files the way editors and shells really save them. */
import { Buffer } from "node:buffer";
import { AgentqError } from "../errors.ts";

/**
 * Decodes UTF-8, or UTF-16 in either byte order, and drops a byte order mark. UTF-16 without a mark
 * is recognised by a zero byte in its first character.
 * @returns null if the bytes are not valid in the detected encoding
 */
export function decodeSavedText(bytes: Uint8Array): string | null {
  try {
    return new TextDecoder(encodingOf(bytes), { fatal: true }).decode(bytes);
  } catch {
    return null;
  }
}

/**
 * Splits a saved text file into its non-blank lines, without line endings or byte order marks. UTF-16
 * becomes UTF-8, and all other bytes pass through. A lone CR ends a line only in a file that has no LF.
 * @throws `payload-invalid` if the file has a UTF-16 byte order mark but is not valid UTF-16
 */
export function savedLines(bytes: Uint8Array): Uint8Array[] {
  const decoded = encodingOf(bytes) === "utf-8" ? null : decodeSavedText(bytes);
  // Latin-1 maps each byte to one character, so this splits bytes without interpreting them.
  const raw = (decoded === null ? Buffer.from(bytes) : Buffer.from(decoded)).toString("latin1");
  if (/^(?:\xff\xfe|\xfe\xff)/.test(raw)) {
    throw new AgentqError("payload-invalid", "the input starts as UTF-16 but is not valid UTF-16", {
      hint: "Check that the file is complete, or save it as UTF-8.",
    });
  }
  return raw.split(raw.includes("\n") ? /\r?\n/ : "\r")
    .map((line) => line.replace(/^\xef\xbb\xbf/, ""))
    .filter((line) => /[^ \t\r]/.test(line))
    .map((line) => Buffer.from(line, "latin1"));
}

/**
 * Returns a function that takes the chunks of a file in order, and returns how many lines {@link savedLines} will find
 * at least. Only LF ends a line here, because the meaning of a lone CR depends on the rest of the file.
 */
export function createLineCounter(): (chunk: Uint8Array) => number {
  let start: Uint8Array = new Uint8Array();
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  let count = 0;
  let isLineCounted = false;
  return (chunk) => {
    if (decoder === undefined) {
      chunk = start = Buffer.concat([start, chunk]);
      if (start.length < 2) return 0;
      decoder = new TextDecoder(encodingOf(start));
    }
    for (const [index, part] of decoder.decode(chunk, { stream: true }).split("\n").entries()) {
      if (index > 0) isLineCounted = false;
      if (isLineCounted || !/[^ \t\r\ufeff]/.test(part)) continue;
      isLineCounted = true;
      count++;
    }
    return count;
  };
}

/** The encoding that the first two bytes of a file suggest. */
export function encodingOf([first, second]: Uint8Array): string {
  if (first === 0xff && second === 0xfe || first && second === 0) return "utf-16le";
  if (first === 0xfe && second === 0xff || first === 0 && second) return "utf-16be";
  return "utf-8";
}

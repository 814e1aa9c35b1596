/** Decoding of text files the way editors and shells really save them. */
import { Buffer } from "node:buffer";
import { getBOMEncoding, legacyHookDecode } from "@exodus/bytes/encoding-lite.js";
import { AgentqError } from "../errors.ts";

/** Decodes UTF-8, or UTF-16 that has a byte order mark, and drops the mark. Invalid bytes become U+FFFD. */
export const decodeSavedText = (bytes: Uint8Array): string => legacyHookDecode(bytes);

export type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

export interface SavedLine {
  /** Counted from 1, with the blank lines. */
  readonly number: number;
  readonly data: Uint8Array;
}

/** A byte order mark and a CR, which are no part of a line. */
const MARGIN_BYTES = 4;

/**
 * Yields the non-blank lines of a saved text file as they arrive, without line endings or byte order marks. UTF-16
 * with a mark becomes UTF-8, and all other bytes pass through. A lone CR ends a line only in a file that has no LF.
 * @param maxBytes A longer line may be yielded before its end has arrived, and is then the last. The caller must refuse it.
 * @throws `payload-invalid` if the file has a UTF-16 byte order mark but is not valid UTF-16
 */
export async function* savedLines(chunks: Chunks, maxBytes = Infinity): AsyncGenerator<SavedLine> {
  const toBytes = (text: string): Uint8Array => Buffer.from(text, "latin1");
  let number = 1;
  let rest = "";
  let hasLineFeed = false;
  /** Set once the file can only be accepted if CR ends its lines. */
  let overlongStart: string | undefined;

  function* split(text: string, ending: string): Generator<SavedLine> {
    const pieces = text.split(ending);
    pieces[0] = rest + pieces[0];
    rest = pieces.pop()!;
    for (const piece of pieces) {
      const line = piece.replace(/^\xef\xbb\xbf|\r$/g, "");
      if (/[^ \t\r]/.test(line)) yield { number, data: toBytes(line) };
      number++;
    }
  }

  function* splitRestAtCr(): Generator<SavedLine> {
    const text = rest;
    rest = "";
    yield* split(text, "\r");
  }

  for await (const text of asLatin1(chunks)) {
    hasLineFeed ||= text.includes("\n");
    if (overlongStart !== undefined && hasLineFeed) {
      return yield { number: 1, data: toBytes(overlongStart) };
    }
    yield* split(text, overlongStart === undefined ? "\n" : "\r");
    if (rest.length > maxBytes + MARGIN_BYTES && !hasLineFeed) {
      overlongStart ??= rest;
      yield* splitRestAtCr();
    }
    if (rest.length > maxBytes + MARGIN_BYTES) return yield { number, data: toBytes(rest) };
  }
  if (!hasLineFeed) yield* splitRestAtCr();
  yield* split("\r\n", "\n");
}

/** Latin-1 maps each byte to one character, so the text can be split without interpreting it. UTF-16 becomes UTF-8 first. */
async function* asLatin1(chunks: Chunks): AsyncGenerator<string> {
  let start: Uint8Array = new Uint8Array();
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  function convert(bytes: Uint8Array, stream: boolean): string {
    if (decoder === undefined || decoder.encoding === "utf-8") {
      return Buffer.from(bytes).toString("latin1");
    }
    try {
      return Buffer.from(decoder.decode(bytes, { stream })).toString("latin1");
    } catch {
      // A payload must not be altered, so invalid UTF-16 is an error here.
      throw new AgentqError(
        "payload-invalid",
        "the input starts as UTF-16 but is not valid UTF-16",
        {
          hint: "Check that the file is complete, or save it as UTF-8.",
        },
      );
    }
  }
  for await (const chunk of chunks) {
    const bytes = start.length === 0 ? chunk : Buffer.concat([start, chunk]);
    if (decoder === undefined && bytes.length < 2) {
      start = bytes;
      continue;
    }
    start = new Uint8Array();
    decoder ??= new TextDecoder(getBOMEncoding(bytes) ?? "utf-8", { fatal: true });
    yield convert(bytes, true);
  }
  yield convert(start, false);
}

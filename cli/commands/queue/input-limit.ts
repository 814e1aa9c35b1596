/** Reads the messages of `enqueue`, and stops as soon as they cannot fit in the backend. */
import { Buffer } from "node:buffer";
import { AgentqError, isAgentqError } from "../../../src/errors.ts";
import { type Chunks, savedLines } from "../../../src/platform/text.ts";
import {
  checkMessageCount,
  checkPayloadSize,
  MAX_PAYLOAD_BYTES,
} from "../../../src/queuefs/backends/origin/limits.ts";
import type { BackendKind } from "../../../src/queuefs/contract.ts";
import { MAX_BINARY_BYTES, MAX_ENVELOPE_BYTES } from "../../../src/queuefs/payload.ts";
import { DEFAULT_LIMITS } from "../../../src/store/platform.ts";

/** All lines are enqueued in one transaction, during which each takes about 1 kB of memory. */
const MAX_LINES = 100_000;

/** No longer input can be a message. It may shrink on v1, which removes the white space of JSON. */
const MAX_BYTES: Readonly<Record<BackendKind, number>> = {
  origin: MAX_PAYLOAD_BYTES,
  store: DEFAULT_LIMITS.maxPayloadBytes,
  v1: 4 * DEFAULT_LIMITS.maxPayloadBytes,
  sqlite: MAX_ENVELOPE_BYTES,
  redis: MAX_ENVELOPE_BYTES,
  memory: MAX_ENVELOPE_BYTES,
};

/** @throws `limit-exceeded` */
export async function readMessage(kind: BackendKind, input: Chunks): Promise<Uint8Array> {
  const check = sizeCheck(kind);
  const chunks: Uint8Array[] = [];
  for await (const chunk of input) {
    check(chunk);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

/** @throws `limit-exceeded`, which names a line that is too long */
export async function readLines(kind: BackendKind, input: Chunks): Promise<Uint8Array[]> {
  const lines: Uint8Array[] = [];
  for await (const { number, data } of savedLines(input, MAX_BYTES[kind])) {
    try {
      if (data.length > MAX_BYTES.origin) sizeCheck(kind)(data);
    } catch (error) {
      if (!isAgentqError(error, "limit-exceeded")) throw error;
      throw new AgentqError(error.code, `line ${number} is too long: ${error.message}`, {
        hint: error.hint,
        details: { ...error.details, line: number },
      });
    }
    checkLineCount(kind, lines.push(data));
  }
  return lines;
}

/** Returns a check for the pieces of one message. It refuses only what the backend would refuse too. */
function sizeCheck(kind: BackendKind): (piece: Uint8Array) => void {
  if (MAX_BYTES[kind] === MAX_ENVELOPE_BYTES) return envelopeCheck();
  let size = 0;
  return (piece) => {
    size += piece.length;
    if (kind === "origin") checkPayloadSize(size);
    if (size > MAX_BYTES[kind]) throw tooLarge(DEFAULT_LIMITS.maxPayloadBytes);
  };
}

const SLICE_BYTES = 64 * 1024;

/** In SQLite and Redis, the limit depends on whether the input is text, and on what JSON has to escape in it. */
function envelopeCheck(): (piece: Uint8Array) => void {
  const decoder = new TextDecoder("utf-8", { fatal: true });
  let size = 0;
  let escapes = 0;
  let isText = true;
  return (piece) => {
    size += piece.length;
    try {
      for (let at = 0; isText && at < piece.length; at += SLICE_BYTES) {
        const text = decoder.decode(piece.subarray(at, at + SLICE_BYTES), { stream: true });
        escapes += JSON.stringify(text).length - text.length - '""'.length;
      }
    } catch {
      isText = false;
    }
    if (size <= MAX_BINARY_BYTES) return;
    if (!isText) throw tooLarge(MAX_BINARY_BYTES, " of binary data");
    if (size + escapes > MAX_ENVELOPE_BYTES) {
      throw tooLarge(MAX_ENVELOPE_BYTES, " of JSON-encoded text");
    }
  };
}

function tooLarge(limit: number, ofWhat = ""): AgentqError {
  return new AgentqError(
    "limit-exceeded",
    `the message exceeds this backend's limit of ${limit / 2 ** 20} MiB${ofWhat}`,
    { hint: "Save the data in a file and enqueue the file's name.", details: { limit } },
  );
}

/** @throws `limit-exceeded` if this many lines are too many for one call, or for an empty store */
export function checkLineCount(kind: BackendKind, count: number): void {
  if (kind === "origin") checkMessageCount(count);
  const limit = DEFAULT_LIMITS.maxSlots;
  if (kind === "store" && count > limit) {
    throw new AgentqError(
      "limit-exceeded",
      `the input has more lines than the store's limit of ${limit} messages`,
      {
        hint:
          "Nothing was enqueued. Send fewer lines at a time, or use the sqlite or redis backend.",
        details: { slots: count, limit },
      },
    );
  }
  if (count <= MAX_LINES) return;
  throw new AgentqError("limit-exceeded", `the input has more than ${MAX_LINES} lines`, {
    hint:
      `Nothing was enqueued. Divide the input with \`split -l ${MAX_LINES}\`, and enqueue each part.`,
    details: { limit: MAX_LINES },
  });
}

/**
 * Encodes message payloads for display and storage.
 *
 * SQLite and Redis store a message in OpenViking's envelope, so that each program can read the other's messages:
 * `{"id","data","timestamp"}`. `timestamp` is in Unix seconds. `data` is a string if the payload is UTF-8 text, and
 * otherwise an array of byte values, which is up to five times larger. agentq adds the stamp as `agentq_token` and
 * `agentq_retries`, which other programs ignore.
 */
import { Buffer } from "node:buffer";
import * as z from "zod/mini";
import { AgentqError } from "../errors.ts";
import { textOf } from "../platform/utf8.ts";
import type { Stamp } from "./contract.ts";
import { stampOf } from "./stamp.ts";

/** Encodes text as UTF-8. Throws `payload-invalid` for lone surrogates, which cannot be encoded. */
export function bytesOf(text: string): Uint8Array {
  if (!text.isWellFormed()) {
    throw new AgentqError(
      "payload-invalid",
      "the text contains a lone surrogate, which UTF-8 cannot encode",
    );
  }
  return Buffer.from(text, "utf8");
}

/** A message as the control paths and the command line print it. */
export function messageDocument(
  message: { id: string; data: Uint8Array | null },
): Record<string, unknown> {
  if (message.data === null) return { id: message.id, data: null };
  const text = textOf(message.data);
  if (text !== null) return { id: message.id, data: text };
  return { id: message.id, data: null, data_base64: Buffer.from(message.data).toString("base64") };
}

/** The problem with a payload, where no more is known. */
export const UNREADABLE = "the payload is missing or unreadable";

/** The maximum size of an envelope in bytes. JavaScript strings and Redis values are limited to twice as much. */
export const MAX_ENVELOPE_BYTES = 256 * 1024 * 1024;
/** The maximum size of a binary payload. Each byte takes up to four characters in the envelope. */
export const MAX_BINARY_BYTES = MAX_ENVELOPE_BYTES / 4;
/** The number of bytes serialized at a time. Converting all at once would take many times their size in memory. */
const CHUNK = 64 * 1024;

/** The envelope of a message, as a JSON text. `at` is Unix milliseconds. Throws `limit-exceeded`. */
export function encodeEnvelope(
  id: string,
  data: Uint8Array,
  at: number,
  stamp: Stamp = {},
): string {
  // Do not decode data that is too large in any form, because it may not fit in a string.
  const text = data.length > MAX_ENVELOPE_BYTES ? null : textOf(data);
  if (text === null && data.length > MAX_BINARY_BYTES) throw tooLarge(id, data);
  const body = text === null ? byteArray(data) : quotedText(id, data, text);
  const rest = JSON.stringify({
    timestamp: Math.floor(at / 1000),
    agentq_token: stamp.token,
    agentq_retries: stamp.manualRetries,
  });
  return `{"id":${JSON.stringify(id)},"data":${body},${rest.slice(1)}`;
}

function quotedText(id: string, data: Uint8Array, text: string): string {
  let body: string;
  try {
    body = JSON.stringify(text);
  } catch (error) {
    // Escaped control characters take six characters each, so the result can exceed the maximum string length.
    if (error instanceof RangeError) throw tooLarge(id, data);
    throw error;
  }
  // A UTF-16 code unit takes at most three bytes, so short strings can skip the byte count.
  const small = body.length <= MAX_ENVELOPE_BYTES / 3;
  if (!small && Buffer.byteLength(body) > MAX_ENVELOPE_BYTES) throw tooLarge(id, data);
  return body;
}

function byteArray(data: Uint8Array): string {
  const parts: string[] = [];
  for (let at = 0; at < data.length; at += CHUNK) {
    parts.push(data.subarray(at, at + CHUNK).join(","));
  }
  return `[${parts.join(",")}]`;
}

function tooLarge(id: string, data: Uint8Array): AgentqError {
  return new AgentqError(
    "limit-exceeded",
    `message ${id} is too large: ${data.length} bytes`,
    {
      hint: "SQLite and Redis accept 256 MiB of JSON-encoded text or 64 MiB of binary data. Save " +
        "the data in a file and enqueue the file's name.",
      details: { bytes: data.length, limit: MAX_BINARY_BYTES, textLimit: MAX_ENVELOPE_BYTES },
    },
  );
}

/** What an envelope holds, or why it can't be read. */
export type Decoded = Stamp & { readonly data: Uint8Array } | { readonly problem: string };

/** The array's items are checked while they are copied, because there can be 64 million of them. */
const envelopeSchema = z.object({
  id: z.string(),
  data: z.union([z.string(), z.instanceof(Array)]),
  agentq_token: z.catch(z.optional(z.string().check(z.regex(/^[0-9a-f]{32}$/))), undefined),
  agentq_retries: z.catch(z.optional(z.int().check(z.gte(0))), undefined),
});

/** Decodes an envelope, which any program may have written. Never throws. */
export function decodeEnvelope(raw: Uint8Array | string | null): Decoded {
  if (raw === null) return { problem: "the payload is missing" };
  const text = typeof raw === "string" ? raw : textOf(raw);
  if (text === null) return { problem: "the payload is not UTF-8" };
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    return { problem: "the payload is not JSON" };
  }
  const envelope = envelopeSchema.safeParse(json).data;
  if (envelope === undefined) return { problem: "the payload lacks id or data" };
  const { data } = envelope;
  const stamp = stampOf({ token: envelope.agentq_token, manualRetries: envelope.agentq_retries });
  if (typeof data === "string") {
    if (!data.isWellFormed()) return { problem: "the payload's data holds a lone surrogate" };
    return { data: Buffer.from(data, "utf8"), ...stamp };
  }
  const bytes = Buffer.alloc(data.length);
  for (let i = 0; i < data.length; i++) {
    const byte = data[i];
    if (!Number.isInteger(byte) || (byte as number) < 0 || (byte as number) > 255) {
      return { problem: "the payload's data is not an array of bytes" };
    }
    bytes[i] = byte as number;
  }
  return { data: bytes, ...stamp };
}

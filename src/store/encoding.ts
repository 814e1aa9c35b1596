/**
 * Payload encodings. The store always holds JSON, and a reference's `encoding` says how to decode it.
 *
 * ```
 * absent      the JSON itself, byte for byte
 * "text"      a JSON string; the payload is its UTF-8
 * "base64"    a JSON string; the payload is what it encodes
 * ```
 */
import { Buffer } from "node:buffer";
import { AgentqError } from "../errors.ts";
import { textOf } from "../platform/utf8.ts";

export const ENCODINGS = ["text", "base64"] as const;

/** Throws `payload-invalid` for an unknown encoding. */
export function assertEncoding(encoding: string | undefined): void {
  if (encoding === undefined || ENCODINGS.some((known) => known === encoding)) return;
  throw new AgentqError(
    "payload-invalid",
    `unknown payload encoding ${JSON.stringify(encoding.slice(0, 20))}`,
    { hint: "Use text or base64, or omit the encoding for a JSON payload." },
  );
}

/** The decoded payload, or the reason why it cannot be decoded. */
export type DecodedPayload = { readonly data: Uint8Array } | { readonly problem: string };

/** Decodes a stored payload to the bytes that were enqueued. Never throws. */
export function decodePayload(bytes: Uint8Array, encoding: string | null): DecodedPayload {
  const text = textOf(bytes);
  if (text === null) return { problem: "the payload is not UTF-8" };
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch {
    return { problem: "the payload is not JSON" };
  }
  if (encoding === null) return { data: new Uint8Array(bytes) };
  if (typeof json !== "string") return { problem: `the payload is not ${encoding}` };
  if (encoding === "text") {
    if (!json.isWellFormed()) return { problem: "the payload holds a lone surrogate" };
    return { data: Buffer.from(json, "utf8") };
  }
  const data = Buffer.from(json, "base64");
  return data.toString("base64") === json ? { data } : { problem: "the payload is not base64" };
}

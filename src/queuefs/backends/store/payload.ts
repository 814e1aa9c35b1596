/**
 * Encodes bytes as a store payload, which must be JSON. Valid JSON is stored unchanged. Anything else is stored as a
 * string, and its reference records the encoding.
 */
import { Buffer } from "node:buffer";
import { textOf } from "../../../platform/utf8.ts";
import { decodePayload } from "../../../store/encoding.ts";
import type { Claim, PreparedPayload } from "../../../store/mod.ts";
import { preparedPayload } from "../../../store/payload.ts";
import { isAgentqError } from "../../../errors.ts";
import type { Stamp } from "../../contract.ts";
import type { Decoded } from "../../payload.ts";
import { asBuffer } from "../../message.ts";
import { stampOf } from "../../stamp.ts";

export interface StorePayload {
  readonly payload: string | PreparedPayload;
  readonly encoding?: string;
}

export function toStorePayload(data: Uint8Array): StorePayload {
  const text = textOf(data);
  if (text === null) return { payload: Buffer.from(data).toString("base64"), encoding: "base64" };
  try {
    return { payload: preparedPayload(text) };
  } catch (error) {
    if (!isAgentqError(error, "payload-invalid")) throw error;
    return { payload: text, encoding: "text" };
  }
}

/** The bytes of a claimed or peeked message. Never throws. */
export function fromClaim(claim: Claim): Decoded {
  if (claim.bytes === null) return { problem: claim.unreadable?.message ?? "it can't be read" };
  const decoded = decodePayload(claim.bytes, claim.encoding);
  return "data" in decoded ? { data: asBuffer(decoded.data), ...stampOfClaim(claim) } : decoded;
}

/** The store draws a generation for each enqueue, whoever makes it, so that serves as the token. */
export function stampOfClaim({ receipt, retries }: Claim): Stamp {
  return stampOf({ token: receipt.generation, manualRetries: retries });
}

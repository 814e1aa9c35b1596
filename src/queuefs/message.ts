/** Builds the messages that backends return, so that payloads have one type everywhere. */
import { Buffer } from "node:buffer";
import { AgentqError } from "../errors.ts";
import { textOf } from "../platform/utf8.ts";
import type { Delivery, Job, ReadableMessage } from "./contract.ts";
import { quoted } from "./names.ts";

/** Views bytes as a Buffer without copying them. */
export function asBuffer(data: Uint8Array): Buffer {
  return Buffer.isBuffer(data) ? data : Buffer.from(data.buffer, data.byteOffset, data.length);
}

/** Adds `text` and `json` to `fields`, unless it has members with those names. */
export function toMessage<T extends { id: string; data: Uint8Array }>(
  fields: T,
): T & ReadableMessage {
  fields.data = asBuffer(fields.data);
  addMethod(fields, "text", () => text(fields.id, fields.data));
  addMethod(fields, "json", () => json(fields.id, fields.data));
  return fields as T & ReadableMessage;
}

/**
 * The method is not enumerable, so the message can still be sent to a thread. A program that assigns to its name gets
 * an ordinary field, as it would with an inherited method.
 */
function addMethod(message: object, name: string, method: () => unknown): void {
  if (name in message) return;
  Object.defineProperty(message, name, {
    configurable: true,
    get: () => method,
    set(this: object, value: unknown) {
      const field = { value, writable: true, enumerable: true, configurable: true };
      Object.defineProperty(this, name, field);
    },
  });
}

/** Makes a copy, so that a handler cannot change the delivery that its worker settles. */
export function toJob(delivery: Delivery): Job {
  return toMessage({ ...delivery });
}

function text(id: string, data: Uint8Array): string {
  const decoded = textOf(data);
  if (decoded === null) throw wrongFormat(id, "UTF-8");
  return decoded.replace(/^\ufeff/, "");
}

function json(id: string, data: Uint8Array): unknown {
  const source = text(id, data);
  try {
    return JSON.parse(source);
  } catch (cause) {
    throw wrongFormat(id, "JSON", cause);
  }
}

function wrongFormat(id: string, format: string, cause?: unknown): AgentqError {
  return new AgentqError("payload-invalid", `the payload of ${quoted(id)} is not ${format}`, {
    cause,
    hint: "Read its bytes from message.data.",
  });
}

/**
 * Encodes messages for v1, which stores one JSON value in a file of at most 16 MiB. Other text is stored as a JSON
 * string, and JSON loses its original formatting. A payload that would be read back as a different value, or not at
 * all, is refused before anything is written.
 */
import { Buffer } from "node:buffer";
import { AgentqError, isAgentqError } from "../../errors.ts";
import { textOf } from "../../platform/utf8.ts";
import type { Json } from "../../store/mod.ts";
import { duplicateName, endOfString } from "../../store/state/duplicates.ts";
import { MAX_FILE_BYTES, type MessageFiles, readBytes } from "../../store/v1/leftovers.ts";
import { bytesOf } from "../payload.ts";

/** Throws `payload-invalid`, `limit-exceeded`. */
export function toV1Payload(data: Uint8Array): Json {
  const text = textOf(data);
  if (text === null) throw notKept("v1 queues store JSON, and this payload is not text");
  const payload = valueOf(text);
  // Measure the indented form that fs-safe writes. Deep nesting can make it many times longer.
  const bytes = Buffer.byteLength(jsonOf(payload, 2));
  if (bytes > MAX_FILE_BYTES) {
    throw new AgentqError(
      "limit-exceeded",
      `the payload is ${bytes} bytes in v1's format, which exceeds the limit of ` +
        `${MAX_FILE_BYTES}`,
      { hint: "Use the sqlite or redis backend for such payloads." },
    );
  }
  return payload;
}

/** Returns a payload's bytes, or null if another program nested it too deeply to be serialized. */
export function fromV1Payload(payload: Json): Uint8Array | null {
  try {
    return bytesOf(typeof payload === "string" ? payload.toWellFormed() : jsonOf(payload));
  } catch (error) {
    if (isAgentqError(error, "limit-exceeded")) return null;
    throw error;
  }
}

/** Serializes parsed JSON. This can fail only on the runtime's limits: stack depth or string length. */
function jsonOf(value: Json, indent?: number): string {
  try {
    return JSON.stringify(value, null, indent);
  } catch (cause) {
    throw new AgentqError("limit-exceeded", "the payload is nested too deeply for a v1 queue", {
      cause,
      hint: "Use the sqlite or redis backend for such payloads.",
    });
  }
}

function valueOf(text: string): Json {
  let value: Json;
  try {
    value = JSON.parse(text) as Json;
  } catch {
    return text;
  }
  // Store a JSON string literal as text. Otherwise it would be read back without its quotes.
  if (typeof value === "string") return text;
  // Parsing keeps only the last of two duplicate keys.
  if (duplicateName(text) !== null) {
    throw notKept("v1 queues store JSON, and this payload has an object with a duplicate key");
  }
  for (const number of numbersIn(text)) {
    if (decimal(number) !== decimal(String(Number(number)))) {
      throw notKept(
        `v1 queues store JSON, and the number ${number.slice(0, 80)} would lose precision`,
      );
    }
  }
  return value;
}

function notKept(message: string): AgentqError {
  return new AgentqError("payload-invalid", message, {
    hint: "Use a backend that stores bytes unchanged: store:DIR, sqlite:FILE or redis://HOST.",
  });
}

/** Yields the number literals of a JSON text, exactly as written. */
function* numbersIn(text: string): Generator<string> {
  const number = /-?\d[\d.eE+-]*/y;
  for (let at = 0; at < text.length; at++) {
    if (text[at] === '"') {
      at = endOfString(text, at) - 1;
      continue;
    }
    number.lastIndex = at;
    const found = number.exec(text);
    if (found === null) continue;
    yield found[0];
    at += found[0].length - 1;
  }
}

/** Normalizes a decimal number, so that different spellings of one value compare equal. */
function decimal(number: string): string {
  const parts = /^-?(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/.exec(number);
  if (parts === null) return number;
  const [, whole = "", fraction = "", exponent = "0"] = parts;
  const digits = `${whole}${fraction}`.replace(/^0+/, "");
  const significant = digits.replace(/0+$/, "");
  const sign = number.startsWith("-") ? "-" : "";
  if (significant === "") return `${sign}0`;
  const power = Number(exponent) - fraction.length + digits.length - significant.length;
  return `${sign}${significant}e${power}`;
}

/** v1 cannot enqueue a batch atomically, so the error lists the messages that were enqueued. */
export function inPart(
  error: unknown,
  enqueued: readonly string[],
  all: number,
  failed: string,
): unknown {
  if (!isAgentqError(error)) return error;
  const { code, message, details } = error;
  const next = enqueued.length + 1;
  const isUncertain = code === "commit-uncertain";
  return new AgentqError(
    code,
    `only ${enqueued.length} of ${all} messages were enqueued: ${message}`,
    {
      cause: error,
      hint: "With --json, details.enqueued lists the enqueued messages. Fix the problem, then " +
        (isUncertain
          ? `check whether message ${next} (id ${failed}) was also enqueued, and enqueue only ` +
            "the missing ones."
          : `resume from message ${next}.`),
      details: { ...details, enqueued, ...isUncertain && { uncertain: failed } },
    },
  );
}

/** Reads a message file. Returns null if it is not JSON, or is not a file that v1 would read. */
export function readJson(files: MessageFiles, which: keyof MessageFiles): Uint8Array | null {
  const bytes = readBytes(files, which);
  try {
    return bytes && fromV1Payload(JSON.parse(new TextDecoder().decode(bytes)) as Json);
  } catch {
    return null;
  }
}

/** Tells early that standard input cannot fit in a backend, so that the rest of it need not be read. */
import { AgentqError } from "../../../src/errors.ts";
import {
  checkMessageCount,
  checkPayloadSize,
} from "../../../src/queuefs/backends/origin/limits.ts";
import type { BackendKind } from "../../../src/queuefs/contract.ts";
import { MAX_BINARY_BYTES, MAX_ENVELOPE_BYTES } from "../../../src/queuefs/payload.ts";
import { createLineCounter } from "../../../src/platform/text.ts";
import { DEFAULT_LIMITS } from "../../../src/store/platform.ts";
import { eachLine } from "./line-limit.ts";

/** Receives each chunk of the input in order. @throws `limit-exceeded` */
export type InputCheck = (chunk: Uint8Array) => void;

const MIB = 2 ** 20;
/** The limit of the store and of v1. */
const MAX_FILE_BYTES = 16 * MIB;

/** Refuses only input that the backend would refuse too. With `lines`, each line is one message. */
export function inputCheck(kind: BackendKind, lines: boolean): InputCheck {
  if (!lines) return messageCheck(kind);
  const checkSizes = eachLine(() => messageCheck(kind));
  if (kind !== "origin" && kind !== "store") return checkSizes;
  const countLines = createLineCounter();
  return (chunk) => {
    checkLineCount(kind, countLines(chunk));
    checkSizes(chunk);
  };
}

function messageCheck(kind: BackendKind): InputCheck {
  if (kind !== "origin" && kind !== "store" && kind !== "v1") return envelopeCheck();
  // Input can shrink on its way, because v1 removes the white space of JSON.
  const most = MAX_FILE_BYTES * (kind === "v1" ? 4 : 1);
  let size = 0;
  return (chunk) => {
    size += chunk.length;
    if (kind === "origin") checkPayloadSize(size);
    else if (size > most) throw tooLarge(MAX_FILE_BYTES, "");
  };
}

/** @throws `limit-exceeded` if this many messages do not fit even in an empty backend */
export function checkLineCount(kind: BackendKind, count: number): void {
  if (kind === "origin") checkMessageCount(count);
  const limit = DEFAULT_LIMITS.maxSlots;
  if (kind !== "store" || count <= limit) return;
  throw new AgentqError(
    "limit-exceeded",
    `the input has more lines than the store's limit of ${limit} messages`,
    {
      hint: "Nothing was enqueued. Send fewer lines at a time, or use the sqlite or redis backend.",
      details: { slots: count, limit },
    },
  );
}

/** In SQLite and Redis, the limit depends on whether the input is text, and on what JSON has to escape in it. */
function envelopeCheck(): InputCheck {
  const decoder = new TextDecoder("utf-8", { fatal: true });
  let [size, escapes, isText] = [0, 0, true];
  return (chunk) => {
    size += chunk.length;
    try {
      const text = isText ? decoder.decode(chunk, { stream: true }) : "";
      escapes += JSON.stringify(text).length - text.length - '""'.length;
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

function tooLarge(limit: number, ofWhat: string): AgentqError {
  return new AgentqError(
    "limit-exceeded",
    `the message on standard input exceeds this backend's limit of ${limit / MIB} MiB${ofWhat}`,
    { hint: "Save the data in a file and enqueue the file's name.", details: { limit } },
  );
}

/** The note of a retry. It becomes the end of the payload, so it reaches any consumer on any machine. */
import { Buffer } from "node:buffer";
import { AgentqError, attempt } from "../errors.ts";
import { textOf } from "../platform/utf8.ts";
import { quoted } from "./names.ts";

const HEADING = "\n\nNote added at a retry:\n";

/** Text after a JSON value would make it unreadable. */
export const isJson = (text: string): boolean => attempt(() => JSON.parse(text)) !== undefined;

export const withoutNotes = (text: string): string => text.split(HEADING, 1)[0]!;

/** @throws `payload-invalid` unless the payload is plain text */
export function withNote(id: string, data: Uint8Array, note: string | undefined): Uint8Array {
  if (note === undefined) return data;
  const text = textOf(data);
  if (text !== null && !isJson(text.trim())) return Buffer.from(`${text}${HEADING}${note}\n`);
  const kind = text === null ? "binary data" : "JSON";
  throw new AgentqError("payload-invalid", `a note would damage ${quoted(id)}, which is ${kind}`, {
    hint: "Retry it without a note, or enqueue a changed message.",
  });
}

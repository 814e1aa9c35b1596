/** The stored form of a payload, and the guard that keeps secrets out of it. */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import * as z from "zod/mini";
import { AgentqError } from "../../../errors.ts";
import { textOf } from "../../../platform/utf8.ts";
import type { NewMessage } from "../../contract.ts";

export type Payload = { readonly text: string } | { readonly base64: string };

export const PAYLOAD: z.ZodMiniType<Payload> = z.union([
  z.strictObject({ text: z.string() }),
  z.strictObject({ base64: z.base64() }),
]);

export function encodePayload(data: Uint8Array): Payload {
  const text = textOf(data);
  return text === null ? { base64: Buffer.from(data).toString("base64") } : { text };
}

export function decodePayload(payload: Payload): Buffer {
  return "text" in payload ? Buffer.from(payload.text) : Buffer.from(payload.base64, "base64");
}

/**
 * Refuses the messages that `redact` would change. A finding's id depends on the whole message, so accepting it lets
 * no other message through.
 * @throws `secret-found`
 */
export function guardMessages(
  messages: readonly NewMessage[],
  redact: (text: string) => string,
): void {
  const findings = messages.flatMap((message, index) => {
    // Without its zero bytes, a token in UTF-16 is recognized too.
    const text = `${message.id ?? ""}\n${Buffer.from(message.data)}`.replaceAll("\0", "");
    if (redact(text) === text) return [];
    const id = `secret-${createHash("sha256").update(text).digest("hex").slice(0, 8)}`;
    return [{ id, number: index + 1, isAccepted: message.accept?.includes(id) }];
  });
  const refused = findings.filter(({ isAccepted }) => !isAccepted).map(({ number }) => number);
  if (refused.length === 0) return;
  const which = refused.length > 1 ? `messages ${refused.join(", ")}` : `message ${refused[0]}`;
  const place = messages.length === 1 ? "the message" : which;
  const accept = [...new Set(findings.map(({ id }) => id))];
  throw new AgentqError(
    "secret-found",
    `nothing was enqueued, because ${place} would publish a secret`,
    {
      // The hint cannot spell out the command, which may hold the secret.
      hint: "Take it out, and give it to the workers in their environment.\n" +
        `Only if everyone who can read the origin may see it, add --accept ${accept.join(" ")}`,
      details: { accept },
    },
  );
}

/** The stored form of a payload, and the guard that keeps secrets out of it. */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import * as z from "zod/mini";
import { AgentqError } from "../../../errors.ts";
import { parseCommit } from "../../../git/objects/commit.ts";
import type { Oid, Origin } from "../../../git/types.ts";
import { textOf } from "../../../platform/utf8.ts";
import type { NewMessage, Stamp } from "../../contract.ts";
import { stampOf } from "../../stamp.ts";
import { type CommitWriter, parseDocument, readCommits } from "./commits.ts";

export interface Payload extends Stamp {
  readonly data: Uint8Array;
}

const PAYLOAD = z.union([
  z.strictObject({ text: z.string() }),
  z.strictObject({ base64: z.base64() }),
]);

/** The stamp is in the author's name, as `agentq TOKEN RETRIES`, because 0.17 refuses a document with another field. */
const STAMPED_AUTHOR = /^agentq (?:([0-9a-f]{32})|none) (\d{1,15}) </;

export function writePayload(commits: CommitWriter, payload: Payload): Oid {
  const { data, token = "none", manualRetries = 0 } = payload;
  const text = textOf(data);
  const document = text === null ? { base64: Buffer.from(data).toString("base64") } : { text };
  return commits.add(document, `agentq ${token} ${manualRetries}`);
}

/** Reads these payloads in one request. @throws `backend-corrupt`, `backend-unsupported`, `backend-busy` */
export async function readPayloads(
  origin: Origin,
  oids: readonly Oid[],
  signal?: AbortSignal,
): Promise<Payload[]> {
  const commits = await readCommits(origin, oids, signal);
  return commits.map((commit, index) => {
    const stored = parseDocument(commit, oids[index]!, PAYLOAD);
    const data = "text" in stored ? Buffer.from(stored.text) : Buffer.from(stored.base64, "base64");
    const [, token, retries = 0] = STAMPED_AUTHOR.exec(parseCommit(commit).author) ?? [];
    return { data, ...stampOf({ token, manualRetries: Number(retries) }) };
  });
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

/** @throws `secret-found` */
export function guardNote(note: string, redact: (text: string) => string): void {
  if (redact(note) === note) return;
  throw new AgentqError(
    "secret-found",
    "nothing was retried, because the note would publish a secret",
    { hint: "Take it out, and give it to the workers in their environment." },
  );
}

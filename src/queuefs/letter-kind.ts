/**
 * Stores a dead letter's `kind`, `parent` and `commit` as a last line of its reason: `agentq:kind=follows&parent=a`.
 *
 * Released versions refuse a store or an origin that has an unknown field, and the reason is the only free text that
 * they accept and keep. They show that line as a part of the reason, so it is no longer equal to a fixed sentence.
 */
import type { DeadLetter } from "./contract.ts";

export type LetterKind = Pick<DeadLetter, "kind" | "parent" | "commit">;

const LAST_LINE = /\nagentq:kind=([\w.-]{0,100})&parent=([\w.-]{0,100})(?:&commit=(\w{1,64}))?$/;

/** `kind` and `parent` must be names, such as a message's id. */
export function packReason(reason: string, given: LetterKind = {}): string {
  const { kind = "", parent = "", commit } = given;
  // A program's output that ends like that line gets an empty one, and so stays text.
  if (kind === "" && parent === "" && !LAST_LINE.test(reason)) return reason;
  return `${reason}\nagentq:kind=${kind}&parent=${parent}${commit ? `&commit=${commit}` : ""}`;
}

export function unpackReason(stored: string): LetterKind & { readonly reason: string } {
  const match = LAST_LINE.exec(stored);
  if (match === null) return { reason: stored };
  const [, kind, parent, commit] = match;
  const reason = stored.slice(0, match.index);
  return { reason, ...(kind && { kind }), ...(parent && { parent }), ...(commit && { commit }) };
}

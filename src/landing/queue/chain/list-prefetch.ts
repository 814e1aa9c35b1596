/**
 * Chooses what a walk requests along with its next entry, from a server that sends no ancestors, as git does by
 * default. It asks for the entries ahead that the skip lists at hand name. Their lists name those in between, so a
 * long walk takes about three requests for 256 entries.
 */
import type { Oid } from "../../../git/types.ts";
import type { Entry } from "./chain-entry.ts";

type Numbered = Entry<"queue" | "done">;

/** A walk looks this many entries ahead for each step behind it, so a short one fetches little that it does not need. */
const GROWTH = 8;
const MAX_ENTRIES = 256;
/** A quarter of the reader's cache. */
const MAX_BYTES = 2 * 1024 * 1024;

export interface Walk {
  readonly steps: number;
  /** The size of the entries so far. */
  readonly bytes: number;
}

/** The uncached entries ahead of `from`, farthest first, which is the order in which a full cache should drop them. */
export function listedAhead(
  from: Numbered,
  { steps, bytes }: Walk,
  cached: (oid: Oid) => Numbered | null | undefined,
): Oid[] {
  const reach = Math.min(steps * GROWTH, MAX_ENTRIES, Math.floor(steps * MAX_BYTES / (bytes || 1)));
  const seen = new Set<number>();
  const wanted: [number, Oid][] = [];
  const known = [from];
  for (const { message } of known) {
    for (const [number, oid] of message.agentq?.skip ?? []) {
      const distance = from.message.ticket - number;
      if (distance < 1 || distance > reach || seen.has(number)) continue;
      seen.add(number);
      const entry = cached(oid);
      if (entry) known.push(entry);
      else wanted.push([number, oid]);
    }
  }
  return wanted.sort(([a], [b]) => a - b).map(([, oid]) => oid);
}

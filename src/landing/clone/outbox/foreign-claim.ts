/**
 * Handles an outbox record that someone claimed by hand with `agentq queue dequeue submissions`. Such a claim never
 * delivers the submission.
 */
import * as z from "zod/mini";
import { AgentqError } from "../../../errors.ts";
import { shellWord } from "../../../platform/process/shell-word.ts";
import type { Json } from "../../../store/types.ts";

/** The note on a job queue's claim: its owner, its start in Unix milliseconds, and its duration. */
const leaseNote = z.object({ owner: z.string(), wall: z.number(), ms: z.number() });
/** Matches a claim by a command that has exited, which only expires by time. A worker's claim is never taken over. */
const COMMAND = /^c~([^~]*)~/;

/** The milliseconds left on a command's lease, or null for any other note. */
export function leaseLeft(note: Json | null, now: number): number | null {
  const lease = leaseNote.safeParse(note).data;
  if (!lease) return null;
  const { owner, wall, ms } = lease;
  // Use the absolute difference, so that setting the clock back does not extend the lease.
  return COMMAND.test(owner) ? ms - Math.abs(now - wall) : null;
}

/**
 * The error that says who has claimed record `id` in the store at `root`, and how to release it. `what` describes the
 * record. `details.leaseLeftMs` is set if the remaining lease is known.
 */
export function takenBy(
  note: Json | null,
  { id, what }: { readonly id: string; readonly what: string },
  root: string,
  now = Date.now(),
): AgentqError {
  const taken = (who: string, hint: string, details: Record<string, unknown> = {}) =>
    new AgentqError(
      "submission-busy",
      `${who} has claimed ${what} in the outbox, so it cannot be delivered`,
      { hint, details: { record: id, ...details } },
    );
  const queue = (command: string) =>
    `agentq queue ${command} --backend ${shellWord(`store:${root}`)}`;
  const owner = leaseNote.safeParse(note).data?.owner ?? "";
  const left = leaseLeft(note, now);
  if (left !== null) {
    const name = COMMAND.exec(owner)![1]!;
    const seconds = Math.max(0, Math.ceil(left / 1000));
    return taken(
      "a command (queue dequeue)",
      `Release it: ${
        queue(`requeue submissions ${id} --owner ${shellWord(name)}`)
      }; or try again ` +
        `in ${seconds} s, when the lease has expired.`,
      { leaseLeftMs: Math.max(0, left) },
    );
  }
  if (owner.startsWith("w~")) {
    return taken("a worker", `Stop that worker, then run: ${queue("recover submissions")}`);
  }
  return taken(
    "another program",
    `Make sure that it has ended, then run: ${queue("recover submissions --stale 0")}`,
  );
}

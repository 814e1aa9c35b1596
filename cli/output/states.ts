/** The words for what a task's document leaves out: the stages of a queued ticket, and what only its clone knows. */
import type { StatusDocument } from "../../src/landing/client/schemas.ts";
import { wordForReason } from "../../src/landing/client/presentation.ts";

export type Stage = StatusDocument["tickets"][number]["stage"];

export const STAGE_WORDS: Readonly<Record<Stage, string>> = {
  waiting: "queued",
  blocked: "queued",
  running: "checking",
  suspect: "checking",
  passed: "passed",
  announced: "passed",
  failed: "failed",
  cancelled: "cancelled",
  landed: "landed",
  refused: "refused",
};

const RECORD_WORDS: ReadonlyMap<string, string> = new Map([
  ["unqueued", "unsent"],
  ["waiting", "queued"],
  ["needs approval", "approval"],
  ["given-up", "cancelled"],
]);

/** The state of one of this clone's tasks. */
export function wordForTask(
  { state, reason }: { readonly state: string; readonly reason?: string | null },
): string {
  return state === "refused" && reason ? wordForReason(reason) : RECORD_WORDS.get(state) ?? state;
}

/** Merging by name asks nothing of the reader, so only `show` mentions it. */
export const isRoutine = (warning: string): boolean =>
  warning.startsWith("both sides' changes were kept by merging by name");

const PREDICATES: ReadonlyMap<string, string> = new Map([
  ["conflict", "has a conflict"],
  ["failed", "has failed"],
  ["approval", "needs approval"],
]);

/** A state's word as it follows a task's name in a sentence. */
export const asPredicate = (word: string): string => PREDICATES.get(word) ?? `is ${word}`;

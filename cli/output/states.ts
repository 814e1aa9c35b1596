/** The words for what a task's document leaves out: the stages of a queued ticket, and what only its clone knows. */
import type { StatusDocument } from "../../src/landing/client/commands/schemas.ts";
import { wordForReason } from "../../src/landing/client/commands/presentation.ts";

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

const KEPT_BOTH = "both sides' changes were kept by ";

/** A ticket's record lists the conflicts that its merge resolved among its warnings, but they need no action. */
export const needsNoAction = (warning: string): boolean => warning.startsWith(KEPT_BOTH);

/** Only `show` mentions merging by name. */
export const isRoutine = (warning: string): boolean =>
  warning.startsWith(`${KEPT_BOTH}merging by name`);

/** An entry of a document's `warnings` as a line of the result. */
export const warningLine = (text: string): string =>
  needsNoAction(text) ? text : `warning: ${text}`;

const PREDICATES: ReadonlyMap<string, string> = new Map([
  ["conflict", "has a conflict"],
  ["failed", "has failed"],
  ["approval", "needs approval"],
]);

/** A state's word as it follows a task's name in a sentence. */
export const asPredicate = (word: string): string => PREDICATES.get(word) ?? `is ${word}`;

/** The one word by which text and a task's document call each state. */
import { REASONS, WITHDRAWAL } from "../../../queue/chain/reasons.ts";

export const TASK_STATES = [
  "queued",
  "landed",
  "empty",
  "conflict",
  "failed",
  "refused",
  "blocked",
  "approval",
  "reopened",
  "cancelled",
  "reverted",
] as const;

export type StateWord = (typeof TASK_STATES)[number];

const REASON_WORDS: ReadonlyMap<string | null, StateWord> = new Map([
  [null, "queued"],
  [REASONS.landed, "landed"],
  [REASONS.nothing, "empty"],
  [REASONS.merge, "conflict"],
  [REASONS.verify, "failed"],
  [REASONS.timeout, "failed"],
  [REASONS.blocked, "blocked"],
  [REASONS.holdsCancelled, "blocked"],
  [REASONS.approval, "approval"],
  [REASONS.cancelled, "cancelled"],
  [WITHDRAWAL, "reopened"],
]);

/** The state of a ticket whose result has this reason. Null stands for no result. */
export const wordForReason = (reason: string | null): StateWord =>
  REASON_WORDS.get(reason) ?? "refused";

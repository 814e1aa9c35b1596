/** The reasons of dead letters that every host has to understand. A letter has no other field for them. */
import type { Ending } from "./events.ts";

export const NO_CHANGE = "the agent changed nothing";
export const NOT_NEEDED = "the agent says that no change is needed";
export const BLOCKED = "the agent is blocked";
export const CHANGED =
  "its text has changed since its agent worked on it. A retry runs the new text";
export const CANCELLED = "it was cancelled";
export const UNDONE = "it has landed, but is no longer on the branch";

export const unreadNote = (id: string): string =>
  `no agent got the note of the retry, because ${id} had landed already`;

/** It ends the text of each job that a list has added. Only the notes of retries follow it. */
export const FROM_LIST = "\n\n# agentq: This job is from a list.";

const COMES_AFTER = "this job comes after ";
const RETURNS = "brings this job back";

/** It begins the reason of a job that has failed only because the job `id` has. */
export const comesAfter = (id: string): string => `${COMES_AFTER}${id}, `;

/** @param state completes "which" */
export const heldBy = (id: string, state: string): string =>
  `${comesAfter(id)}which ${state}. A retry of ${id} ${RETURNS}`;

/** The id in a reason that begins with `comesAfter`. */
export const parentIn = (reason: string): string | null =>
  reason.startsWith(COMES_AFTER) ? reason.slice(COMES_AFTER.length).split(", ", 1)[0]! : null;

export function kindOfLetter(reason: string): Ending["kind"] {
  if (reason === NO_CHANGE) return "no-change";
  if (reason === CHANGED) return "changed";
  if (reason === CANCELLED || reason === UNDONE) return "dismissed";
  if (reason.startsWith(NOT_NEEDED)) return "not-needed";
  if (reason.startsWith(BLOCKED)) return "blocked";
  return parentIn(reason) !== null && reason.endsWith(RETURNS) ? "follows" : "failed";
}

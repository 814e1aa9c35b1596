/** The dead letters of jobs. Every host reads their kinds. Their reasons are only for people. */

/** Any other ending is stored as `failed`, because only its own machine can answer it. */
const LETTER_KINDS = [
  "no-change",
  "not-needed",
  "blocked",
  "changed",
  "returned",
  "dismissed",
  "reverted",
  "follows",
  "failed",
] as const;

export type LetterKind = (typeof LETTER_KINDS)[number];

export const asLetterKind = (kind: string): LetterKind =>
  LETTER_KINDS.find((one) => one === kind) ?? "failed";

/** The letter only keeps a job out, which its list would add again. */
export const keepsOut = (kind: string): boolean => kind === "dismissed" || kind === "reverted";

/** A list has decided these with the job's landing in view. */
export const isOfList = (kind: string): boolean =>
  kind === "changed" || kind === "returned" || kind === "reverted";

export const NO_CHANGE = "the agent changed nothing";
export const NOT_NEEDED = "the agent says that no change is needed";
export const BLOCKED = "the agent is blocked";
export const CHANGED =
  "its text has changed since its agent worked on it. A retry runs the new text";
export const RETURNED =
  "it has landed, was closed or ticked, and is open again. Close or tick it, or a retry runs it again";
export const CANCELLED = "it was cancelled";
export const UNDONE = "it has landed, but is no longer on the branch";

export const unreadNote = (id: string): string =>
  `no agent got the note of the retry, because ${id} had landed already`;

/** A stored marker, which ends the text of each job that a list has added. Only the notes of retries follow it. */
export const FROM_LIST = "\n\n# agentq: This job is from a list.";

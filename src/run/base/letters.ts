/** A dead letter, with the kind that the rules know. */
import { withKindOfReason } from "../../migrations/letters.ts";
import type { DeadLetter } from "../../queuefs/contract.ts";
import { asLetterKind, keepsOut, type LetterKind } from "../rules/letters.ts";

export type JobLetter = DeadLetter & { readonly kind: LetterKind };

export function asJobLetter(stored: DeadLetter): JobLetter {
  const letter = withKindOfReason(stored);
  return { ...letter, kind: asLetterKind(letter.kind) };
}

/**
 * Hosts of two releases may share a queue. The older knows a letter that keeps a job out only by its whole reason, and
 * would retry and land any other. So such a letter stores no kind, as long as its reason implies it.
 */
export const kindToStore = (reason: string, kind: LetterKind): LetterKind | undefined =>
  keepsOut(kind) && withKindOfReason({ reason }).kind === kind ? undefined : kind;

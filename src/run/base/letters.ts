/** A dead letter, with the kind that the rules know. */
import { withKindOfReason } from "../../migrations/letters.ts";
import type { DeadLetter } from "../../queuefs/contract.ts";
import { asLetterKind, type LetterKind } from "../rules/letters.ts";

export type JobLetter = DeadLetter & { readonly kind: LetterKind };

export function asJobLetter(stored: DeadLetter): JobLetter {
  const letter = withKindOfReason(stored);
  return { ...letter, kind: asLetterKind(letter.kind) };
}

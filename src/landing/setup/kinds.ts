/** Sorts commands by the question that they answer. It goes by their words, and only ever decides what is shown. */

export const KINDS = ["tests", "lint", "types", "build", "other"] as const;
export type Kind = typeof KINDS[number];

/** A word or a sign; within a literal, a run of blanks too. */
export interface Token {
  /** A byte string without a newline. */
  readonly text: string;
  /** 0-based. */
  readonly line: number;
  readonly kind: "code" | "literal" | "comment";
}

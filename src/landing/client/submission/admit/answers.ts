/**
 * Decides, without I/O, how a question about commits from elsewhere is answered. Agents run the first command that has no
 * condition, so a row recommends an answer only if its recorded fact rules the others out.
 */

export type Answer =
  /** Submit to the branch on which the work began. */
  | "branch"
  /** Land the commits too, and keep their history if the target squashes. */
  | "include"
  | "flatten"
  | "setAside";

export interface Facts {
  /** The agent has checked out somebody's unfinished branch, as for a review, and has added nothing. */
  readonly wereOnlyRead: boolean;
  /** The agent has merged the commits by name, or submits nothing else. */
  readonly areNamed: boolean;
  /** The work began on the origin's HEAD, as in any new clone, but the settings name the target. */
  readonly beganOnOriginHead: boolean;
  /** The call names no branch, and the work began on another one. */
  readonly beganOnOtherBranch: boolean;
  /** HEAD tracks the feature branch that has the commits, they are all the user's, and the call names the target. */
  readonly isResumed: boolean;
  /** The commits came with a checkout. The agent may be finishing them, so this only orders the answers. */
  readonly wereCheckedOut: boolean;
  /** Agents often share one identity, and finish each other's work, so this only orders the answers. */
  readonly hasOtherAuthor: boolean;
}

export interface Answers {
  readonly recommended: Answer | null;
  /** Each of these is printed with its condition. */
  readonly others: readonly Answer[];
}

/** The first row whose fact holds decides. */
const ROWS: readonly (Answers & { readonly fact: keyof Facts })[] = [
  { fact: "wereOnlyRead", recommended: null, others: ["setAside", "include", "flatten", "branch"] },
  { fact: "areNamed", recommended: "include", others: ["flatten", "branch"] },
  { fact: "beganOnOriginHead", recommended: "setAside", others: ["include", "flatten", "branch"] },
  {
    fact: "beganOnOtherBranch",
    recommended: null,
    others: ["branch", "setAside", "include", "flatten"],
  },
  { fact: "isResumed", recommended: "include", others: ["flatten", "setAside"] },
  { fact: "wereCheckedOut", recommended: null, others: ["setAside", "include", "flatten"] },
  { fact: "hasOtherAuthor", recommended: null, others: ["setAside", "include", "flatten"] },
];

const UNDECIDED: Answers = { recommended: null, others: ["include", "flatten", "setAside"] };

export const answersFor = (facts: Facts): Answers =>
  ROWS.find(({ fact }) => facts[fact]) ?? UNDECIDED;

/** The branch that a command means if nothing names one. settings/default-branch.ts has the rule. */
import type { RefSnapshot } from "../../../git/types.ts";

export interface DefaultBranch {
  readonly branch: string;
  /** The branch of the origin's HEAD. */
  readonly head: string;
  /** Whose settings name it. Null if it is only the origin's HEAD. */
  readonly namedBy: { readonly branch: string } | "worktree" | null;
  /** The branches that were asked about it, and have settings. */
  readonly withSettings?: readonly string[];
}

/** A client's listings also say what the settings make of the origin's HEAD. */
export interface Listing extends RefSnapshot {
  readonly defaultBranch?: DefaultBranch;
}

/** Without a client's answer, it is the origin's HEAD, else `main`. */
export function defaultBranchIn({ head: ref, defaultBranch }: Listing): DefaultBranch {
  const head = ref?.startsWith("refs/heads/") ? ref.slice("refs/heads/".length) : "main";
  return defaultBranch ?? { branch: head, head, namedBy: null };
}

/**
 * Decides what each commit of a candidate is. Commit ids do not answer that: a squash lands a commit under another id,
 * a rebase copies it, and a force-push takes it off the branch while clones still have it.
 *
 *   survey.ts ─▶ facts ─▶ classify.ts ─▶ kinds ─▶ replay.ts
 *   reads the branch,     no I/O                  the candidate's own changes, on top of the branch
 *   the queue, the reflog
 *
 * A resemblance may stop a ticket, but only a recorded fact lets `sync` drop or rewrite a commit. Equal patches alone
 * never make a copy, because a change may be made again after a revert.
 */
import type { Oid } from "../../../git/types.ts";

export type Kind =
  /** The ticket adds it. */
  | "new"
  /** The branch has it under another id, from a squash or a rebase. */
  | "landed"
  /** It landed, and a later commit of the branch reverted it. */
  | "reverted"
  /** A rebase made it from a landed commit, without a change. */
  | "copy"
  /** It was made from a landed commit, and differs from it. Only the difference is new. */
  | "amended"
  /** It resembles a landed commit and differs from it. Nothing records which of the two is the later version. */
  | "look-alike"
  /** The user asked `sync` to leave it out. */
  | "set-aside"
  /** Git merged a squash as if it were other work, and so restored or lost changes. */
  | "wrong-merge"
  /** It belongs to a waiting ticket, or was made from such a commit. */
  | "waiting"
  /** It was removed from the branch, or was made from such a commit. */
  | "removed";

/** A landed commit from which the commit may have been made. */
export interface Original {
  readonly oid: Oid;
  /** `record` means the reflog or a header. `fingerprint` means the same author, author date and message. */
  readonly evidence: "record" | "fingerprint";
  /** Rebasing the original gives exactly the commit's files. */
  readonly isExact: boolean;
  /** Both change one of the same paths. */
  readonly sharesPath: boolean;
  /** Its author amended or rebased it before it landed. */
  readonly isRevised?: boolean;
  /** The commit is on top of the original. */
  readonly isAncestor: boolean;
  /** Only a rebase put it there, and none of its own versions has landed. */
  readonly isRebasedOnto?: boolean;
  /** A rebase put an amended version of the original on top of it, and changed its files beyond the amends. */
  readonly isReplayed?: boolean;
}

export interface Facts {
  /** A squash or rebase on the branch includes this very commit. */
  readonly landing?: "stands" | "reverted" | undefined;
  readonly isRemoved?: boolean | undefined;
  /** The removed commit that it was made from, if an amend has added to that. */
  readonly amendsRemoved?: Oid | undefined;
  readonly isWaiting?: boolean | undefined;
  /** Somebody made this commit on purpose, as with `git cherry-pick`. Only the submitter's clone can tell. */
  readonly isPicked?: boolean | undefined;
  /** Even its oldest known version has a commit date other than its author date, so it was made from another commit. */
  readonly isRewritten?: boolean | undefined;
  readonly isWrongMerge?: boolean | undefined;
  readonly originals?: readonly Original[] | undefined;
}

export interface Classification {
  readonly kind: Kind;
  /** Set for `copy` and `amended`, and for `removed` after an amend. Only the difference from it is new. */
  readonly original?: Oid;
}

export function classify(facts: Facts): Classification {
  // A removed commit may have been landed again on purpose.
  if (facts.landing) return { kind: facts.landing === "stands" ? "landed" : "reverted" };
  if (facts.amendsRemoved) return { kind: "removed", original: facts.amendsRemoved };
  if (facts.isRemoved) return { kind: "removed" };
  if (facts.isWrongMerge) return { kind: "wrong-merge" };
  const { originals = [] } = facts;
  const proven = originals.filter((one) => isMadeFrom(one, facts));
  const original = proven.find(({ isExact }) => isExact) ?? proven[0];
  if (original) return { kind: original.isExact ? "copy" : "amended", original: original.oid };
  if (originals.some((one) => resembles(one, facts))) return { kind: "look-alike" };
  return { kind: facts.isWaiting ? "waiting" : "new" };
}

function isMadeFrom(original: Original, { isPicked }: Facts): boolean {
  if (original.isAncestor) return original.isReplayed === true;
  return original.evidence === "record" || !isPicked && original.isExact;
}

/** Two agents can make different commits with one fingerprint, so one of the two must have been rewritten. */
function resembles(original: Original, { isPicked, isRewritten = false }: Facts): boolean {
  const { isAncestor, isRebasedOnto, sharesPath, isRevised = false } = original;
  if (isPicked || isAncestor && !isRebasedOnto) return false;
  return sharesPath && (isRewritten || isRevised);
}

/** What a merge of the candidate and the branch would give. */
export type Verdict =
  /** The branch and the candidate's own changes. */
  | "sound"
  /** The same, unless the branch has changed the copied lines since. A replay of the own changes tells. */
  | "compare"
  /** Something else. The candidate must be rebuilt. */
  | "rebuild";

/** @param restores the ticket asks for removed commits and copies to land */
export function verdictOn(kinds: readonly Kind[], restores = false): Verdict {
  if (restores) return "sound";
  const has = (kind: Kind): boolean => kinds.includes(kind);
  // A lander has no reflog and may miss an amended commit, so one that is harmless now is not queued either.
  if (has("removed") || has("amended") || has("look-alike") || has("wrong-merge")) return "rebuild";
  return has("copy") ? "compare" : "sound";
}

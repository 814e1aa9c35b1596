/**
 * The interface between the lander and its machine: merging, running checks and walking history. The landing protocol
 * uses clones, worktrees and commands only through it, so it can be tested without them.
 */
import type { ObjectReader, Oid } from "../../git/types.ts";
import type { TicketEntry } from "../chain/chain.ts";
import type { BranchConfig } from "../checks/branch-config.ts";
import type { Runner } from "../runs/types.ts";
import type { Landing } from "../chain/landings.ts";
import type { VerifyRecord } from "../chain/messages.ts";
import type { OpenHost } from "./hosted.ts";

/** Why a ticket was not landed. */
export interface Refusal {
  readonly verdict: "refused";
  readonly reason: string;
  readonly files: readonly string[];
  readonly regions: readonly string[];
  readonly report: string;
  readonly verify?: VerifyRecord | null;
}

/** A commit that is ready to be verified and published. */
export interface ReadyMerge {
  readonly verdict: "ready";
  /** The deterministic merge, or the candidate itself if it contains the tip. */
  readonly commit: Oid;
  readonly tree: Oid;
  /** The merge base; null for a fast-forward or a branch that begins here. */
  readonly base: Oid | null;
  /** Holds the objects of `commit` that the origin lacks. */
  readonly objects: ObjectReader;
  /** How the candidate was added to the branch, unless it was merged. */
  readonly method?: "squash" | "rebase";
  /** Sentences for the result, such as findings that a lenient gate let through. */
  readonly warnings?: readonly string[];
}

export type { Landing };

/**
 * Lists the landings before a ticket, newest first: those ahead of it in the train, then those in the
 * `done` chain. Results are read from the origin as the iteration reaches them.
 */
export type Landings = () => AsyncIterable<Landing>;

/** Commits in their final form, ready to be pushed. */
export interface Sealed {
  /** One commit for each merge that was given, with that merge's tree. */
  readonly commits: readonly Oid[];
  /** Holds everything that the last commit reaches and the origin lacks. */
  readonly objects: ObjectReader;
}

export interface Verified {
  readonly verdict: "verified";
  readonly report: string;
  readonly verify: VerifyRecord | null;
}

/** This lander cannot run the ticket's checks, and leaves it to another lander. */
export interface Left {
  readonly verdict: "left";
  readonly why: string;
}

export interface Workspace {
  /** True when `ancestor` is `commit` or reachable from it. */
  contains(commit: Oid, ancestor: Oid, signal: AbortSignal): Promise<boolean>;
  /** Applies the branch's rules at `tip` and this lander's restrictions. Null means that the ticket may proceed. */
  admit(ticket: TicketEntry, tip: Oid | null, signal: AbortSignal): Promise<null | Refusal | Left>;
  /** Merges and gates; the same inputs give the same commit on every machine. */
  merge(
    ticket: TicketEntry,
    tip: Oid | null,
    signal: AbortSignal,
    landings?: Landings,
  ): Promise<ReadyMerge | Refusal>;
  /** Why this machine cannot publish on `tip`, such as a missing signing key; null if it can. */
  cannotPublish?(tip: Oid | null, signal: AbortSignal): Promise<string | null>;
  /**
   * Prepares consecutive merges, the first of them on `tip`, for one push. If the branch asks for
   * signatures, the commits that agentq made are signed, which changes their ids but not their trees.
   */
  seal?(tip: Oid | null, merges: readonly ReadyMerge[], signal: AbortSignal): Promise<Sealed>;
  /** The configuration in the tree of `commit`. @throws `pins-invalid` */
  config?(commit: Oid | null, signal: AbortSignal): Promise<BranchConfig>;
  /** Runs checks in the background. Without a runner, the lander calls `verify` for one ticket at a time. */
  readonly runner?: Runner;
  /** Connects to the origin's host, for hosted checks and pull requests. */
  readonly openHost?: OpenHost;
  /** The commit that `merge` would make, or null if it refuses the ticket. */
  mergedCommit(
    ticket: TicketEntry,
    tip: Oid,
    signal: AbortSignal,
    landings?: Landings,
  ): Promise<Oid | null>;
  /** Returns a reader for `commit` and everything that it reaches, fetching from the origin if necessary. */
  reading(commit: Oid, signal: AbortSignal): Promise<ObjectReader>;
  /** Fetches the commits that are missing in one request, ahead of the merges that need them. */
  prefetch?(commits: readonly Oid[], signal: AbortSignal): Promise<void>;
  /** Parents of a commit of the branch. */
  parents(commit: Oid, signal: AbortSignal): Promise<readonly Oid[]>;
  /**
   * Runs the checks on exactly `merge.commit`. Returns `Left` if this machine cannot run them.
   * `begin` is called before the first check, and not at all if there are none.
   * Rejects with the signal's reason once aborted.
   */
  verify(
    ticket: TicketEntry,
    tip: Oid | null,
    merge: ReadyMerge,
    signal: AbortSignal,
    begin?: () => void,
  ): Promise<Verified | Refusal | Left>;
  /** Closes its repository's packs; the next read opens them again. */
  closeFiles?(): void;
}

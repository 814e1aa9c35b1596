/**
 * The interface between the lander and a git host whose CI is a required check. The lander decides
 * which commits to test and to publish. Only the lock holder calls these methods. Every call is safe
 * to repeat, also by a later holder on another machine, so the host keeps all the state.
 */
import type { AgentqError } from "../../../errors.ts";
import type { ObjectReader, Oid } from "../../../git/types.ts";
import type { ResultEntry, TicketEntry } from "../../queue/chain/chain.ts";
import type { BranchConfig } from "../../settings/branch-config.ts";
import type { Refusal } from "./workspace.ts";

/** Runs checks somewhere. The lander starts runs, polls them, and cancels those that it no longer needs. */
export interface CheckProvider<Request, Run> {
  /** Starts a run and does not wait for it. */
  start(request: Request, signal: AbortSignal): Promise<void>;
  /** The runs that were started and not cancelled, whichever process started them. */
  poll(signal: AbortSignal): Promise<readonly Run[]>;
  /** Stops a run if it is in progress, and forgets it. */
  cancel(run: Run, signal: AbortSignal): Promise<void>;
}

export type PublishOutcome =
  /** The branch contains the commit. */
  | { readonly status: "published" }
  /** The branch has not moved yet, or the outcome is unknown. Read the refs and ask again. */
  | { readonly status: "pending"; readonly why: string }
  /** A ref has moved since it was read. */
  | { readonly status: "stale" }
  /** The origin will not accept the commit. The error has the code `push-refused`. */
  | { readonly status: "rejected"; readonly error: AgentqError };

/** Moves the branch to a commit that has passed its checks. */
export interface Publisher<Request> {
  publish(request: Request, signal: AbortSignal): Promise<PublishOutcome>;
}

/** A commit that adds `tickets` to the branch at `tip`. */
export interface Staging {
  readonly tip: Oid;
  readonly commit: Oid;
  readonly tickets: readonly TicketEntry[];
}

/** What the host's CI says about one commit. */
export interface HostedStatus {
  /** `pending` also covers checks that are missing, cancelled or awaiting approval. */
  readonly state: "pending" | "passed" | "failed";
  /** The checks that failed, or those that have no verdict yet. */
  readonly checks: readonly string[];
  /** Lines for the ticket's result, with each job's name and link. */
  readonly report: string;
}

export interface HostedRun extends HostedStatus {
  readonly commit: Oid;
  /** When the commit was staged, as wall time in milliseconds. */
  readonly startedAt: number;
  /** It is pending, but nothing is running and no verdict will come. It counts as timed out. */
  readonly hasEnded?: boolean;
  /** It has failed, and `retries` allows another run before a ticket is refused. */
  readonly canRerun?: boolean;
  /** The checks that passed only when they were run again. */
  readonly flaky?: readonly string[];
  /** Its pull request is gone, so it says nothing about the commit. It can be started again or cancelled. */
  readonly isAbandoned?: boolean;
}

export interface HostedBranch {
  /** Stages commits in pull requests. `poll` changes nothing and limits its own request rate, so it may be called often. */
  readonly checks: CheckProvider<Staging & { readonly objects: ObjectReader }, HostedRun>;
  /** Null if the branch moves in the lander's atomic push. Otherwise the lander announces each commit first. */
  readonly publisher: Publisher<Staging> | null;
  /** Runs the failed jobs again. Afterwards the run is pending, or else it no longer has `canRerun`. */
  rerun(run: HostedRun, signal: AbortSignal): Promise<void>;
  /**
   * Called when the origin has refused a push of the staged `commit` to the branch. True means that the host
   * objects to its pull request, which the next `poll` reports. False means that the cause is unknown.
   */
  declined(commit: Oid, error: AgentqError, signal: AbortSignal): Promise<boolean>;
  /** The statuses of a commit of the branch, which serve as the control run. */
  statusOf(commit: Oid, signal: AbortSignal): Promise<HostedStatus>;
  /**
   * Applies the host's rules to a ticket, such as the approvals of its pull request. `alone` means that
   * the ticket must be tested and published by itself, when it is first.
   * @param fresh true just before publication, when no cached answer may be used
   */
  admit(
    ticket: TicketEntry,
    fresh: boolean,
    signal: AbortSignal,
  ): Promise<Refusal | "alone" | null>;
  /** Called after a result is recorded, for example to mark the ticket's pull request as merged. */
  recorded(ticket: TicketEntry, result: ResultEntry, signal: AbortSignal): Promise<void>;
}

/**
 * Connects to the host. The lander calls it only if `config` has a hosted check or a waiting ticket has a
 * pull request, and again when the configuration changes.
 * @throws if the host's settings cannot guarantee that only a tested tree lands
 */
export type OpenHost = (config: BranchConfig, signal: AbortSignal) => Promise<HostedBranch>;

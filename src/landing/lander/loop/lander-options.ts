/** The options of a process that waits for the queue and lands, and the reasons why a lander stops. */
import type { AgentqError } from "../../../errors.ts";
import type { Clock } from "../../../platform/clock.ts";
import type { ResultEntry } from "../../queue/chain/chain.ts";
import type { LanderLiveness } from "../../queue/lease/lander-liveness.ts";
import type { LockReservation } from "../../queue/lease/reservation.ts";
import type { FailureWatch } from "../train/watch-failure.ts";
import type { Workspace } from "../workspace/workspace.ts";
import type { Action, View } from "./view.ts";

/** The arguments of `onProgress`. */
export type ProgressLine = readonly [text: string, shown?: string];

/** How a process takes part in landing. */
export interface ElectionOptions {
  readonly clock: Clock;
  /** This process's participant id. */
  readonly me: string;
  /** The lease ttl in milliseconds. */
  readonly ttl: number;
  /**
   * How often a ticket's checks may fail to run, on all machines together, before it is refused. Also
   * how often the origin may reject its publication before a ticket behind it is tried in its place.
   */
  readonly attempts: number;
  readonly signal: AbortSignal;
  readonly onProgress?: (
    text: string,
    /** Set for an ordinary step, and not for a notice: the same in the words of `land`. A result's `report` gets `text`. */
    shown?: string,
  ) => void;
  readonly onResult?: (entry: ResultEntry) => void;
  /** This lander's results have taken `done` past a multiple of `CHECKPOINT_EVERY`. */
  readonly onCheckpointDue?: () => void;
  /** Milliseconds between polls of the origin. */
  readonly poll: number;
  /** Read a network origin less often while nothing changes. */
  readonly adaptivePoll?: boolean;
  /** Nobody will restart this process, so it keeps retrying pushes that have no effect. */
  readonly watch?: boolean;
  /** Nobody waits for this process, so it retries a refusal that may pass for as long as with `watch`. */
  readonly unattended?: boolean;
  /** Receives each refusal of the origin that is going to be retried, and null when it has ended. */
  readonly onRefusal?: (refusal: AgentqError | null) => void;
  /** Opens the workspace. It is called when there is something to land, and not before. */
  readonly workshop: () => Promise<Workspace>;
  /** The liveness records that the landers on this machine share. */
  readonly signs?: LanderLiveness;
  /** The lock that this process may have taken in the push that queued its ticket. */
  readonly reservation?: LockReservation;
  /** Waits until the run beside the ticket's push has begun or is given up. It returns the progress so far, once. */
  readonly headStart?: () => Promise<readonly ProgressLine[]>;
  /** Until this monotonic time, the process may end with its sandbox. So it holds nothing that others would wait for. */
  readonly settlesAt?: number;
  /** Resolves when a sleep should end early, or when `signal` aborts. */
  readonly untilNews?: (signal: AbortSignal) => Promise<void>;
  /** Runs do not survive here, so other machines get some time to take each run first. */
  readonly deferRuns?: boolean;
  /** The caller has asked for a missing branch to be created, whichever ticket comes first. */
  readonly createsBranch?: boolean | undefined;
  /** Sees each train that this process assembles. */
  readonly onTrain?: FailureWatch["see"];
  /** Sees each action before it is performed. */
  readonly onAction?: (view: View, action: Action) => void;
  /** Default: `onProgress`. */
  readonly onWarning?: (text: string) => void;
}

export interface Bounds {
  /** Stop once the ticket with this number has its result. */
  readonly until?: number;
  /** Stop after this many results. */
  readonly max?: number;
}

/** Why a lander stopped. */
export type Stop =
  | { readonly why: "idle" | "until" | "max" }
  /** The lock is no longer ours, and this lander published nothing more. */
  | { readonly why: "lost"; readonly because: string }
  | { readonly why: "paused"; readonly by: string; readonly reason: string | null }
  /** The ticket is left to another lander. */
  | { readonly why: "left"; readonly ticket: number; readonly because: string }
  /** The ticket's checks could not be run. It may be tried again, here or elsewhere. */
  | { readonly why: "failed"; readonly ticket: number; readonly error: unknown };

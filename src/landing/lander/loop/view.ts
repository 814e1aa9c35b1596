/** What `observe` finds and `decide` answers. All of it is plain data. */
import type { AgentqError } from "../../../errors.ts";
import type { Oid } from "../../../git/types.ts";
import type { TicketEntry } from "../../queue/chain/chain.ts";
import type { Announcement } from "../../queue/chain/message-schemas.ts";
import type { Snapshot } from "../../queue/chain/snapshot.ts";
import type { BranchConfig } from "../../settings/branch-config.ts";
import type { Control, Refusals } from "../../queue/lease/control.ts";
import type { LockState } from "../../queue/lease/seat.ts";
import type { LocalRun, RunSubject } from "../../checks/runs/types.ts";
import type { Known } from "../train/board.ts";
import type { Span } from "../train/cars.ts";
import type { Crowd } from "../train/crowd.ts";
import type { Fact, PostedFact } from "../train/facts.ts";
import type { SharedHost } from "../train/shared-host.ts";
import type { Place, Train } from "../train/train.ts";
import type { HostedRun } from "../workspace/hosted.ts";
import type { BaseMoves } from "./base-moved.ts";
import type { Stop } from "./lander-options.ts";
import type { Evaluated } from "./result.ts";
import type { Wait } from "../train/states.ts";

export interface View {
  readonly snapshot: Snapshot;
  readonly control: Control;
  readonly lock: LockState;
  /** Wall times: the start of this call, and the moment before the snapshot was read. */
  readonly createdAt: number;
  readonly now: number;
  readonly ttl: number;
  readonly attempts: number;
  /** The ticket that this process waits for. */
  readonly own: number | undefined;
  /** Set once this call has nothing more to do, at least for now. */
  readonly end: Stop | null;
  /** After a step without progress, this process leaves the queue to others for a moment. */
  readonly isYielding: boolean;
  /** The origin has limited this process's rate lately. */
  readonly isThrottled: boolean;
  /** The tickets that the origin has rejected since this process took the lock. */
  readonly rejected: ReadonlyMap<number, AgentqError>;
  readonly isRejectionCounted: boolean;
  /** Likewise, the announced commits that the host has rejected. */
  readonly declined: ReadonlyMap<Oid, AgentqError>;
  /** The runs in this state directory that have served their purpose. `work` leaves them out. */
  readonly spentRuns: readonly LocalRun[];
  /** Null if the branch was not examined, because that is another process's job or needs the lock. */
  readonly branch: Branch | null;
  /** Null if the tickets were not merged, because something else comes first. */
  readonly work: Work | null;
}

export type Branch =
  /** `done` or `early` has a landing that the branch has not reached. */
  | { readonly state: "behind"; readonly landed: Oid }
  /** The snapshot is out of date after a wait for a lagging replica. */
  | { readonly state: "stale" }
  | { readonly state: "rewound"; readonly error: AgentqError }
  | {
    readonly state: "sound";
    /** The announcements that can still matter. */
    readonly announced: readonly Announcement[];
    /** Results that need no run, such as those of tickets that are on the branch already. */
    readonly unrecorded: readonly Evaluated[];
  };

/** The first ticket of a train, and the tip that it was merged onto. */
export interface FrontTicket {
  readonly ticket: Oid;
  readonly tip: Oid | null;
  readonly next: number;
  /** How often the branch has moved under it. */
  readonly moves: BaseMoves | null;
}

export interface Work extends Known {
  readonly config: BranchConfig;
  /** `shared`: any machine runs checks. Otherwise only the lock holder does, and it talks to the host. */
  readonly mode: "serial" | "shared" | "hosted";
  /** A landing is announced, and the host moves the branch. */
  readonly isMovedByHost: boolean;
  readonly train: Train;
  readonly front: FrontTicket | null;
  /** How many runs are in progress for tickets that this process has not merged. */
  readonly runsBeyond: number;
  readonly isUrgent: boolean;
  /** How long a run is expected to take, or 0 if that is unknown. */
  readonly runMs: number;
  /** See `PlanOptions`. */
  readonly passMs?: number | undefined;
  readonly crowd: Crowd | null;
  /** Set while another container's run needs the CPUs of this host. */
  readonly host?: SharedHost | undefined;
  /** See `ObservedHost`. */
  readonly isOverloaded?: boolean;
  /** Why the first ticket could not be merged, or has to be given up (`isFinal`). */
  readonly trouble: {
    readonly ticket: TicketEntry;
    readonly error: unknown;
    readonly isFinal: boolean;
  } | null;
  readonly runs: readonly LocalRun[];
  readonly spentRuns: readonly LocalRun[];
  readonly staged: readonly HostedRun[];
  /** The ids of the local runs that this process, of all in the state directory, posts and publishes. */
  readonly attended: readonly string[];
  /** Those of them that began as head starts, and so without a claim. */
  readonly headStarts?: readonly string[];
  /** Milliseconds since the last verdict, result or release, or since the first ticket was queued. */
  readonly quietMs: number;
  /** The same, but of the verdicts only those about the first ticket count. */
  readonly frontQuietMs: number;
  /** How long the process that is best placed for a step gets before another one takes it. */
  readonly graceMs: number;
  /** The holder submitted the only ticket. Everybody knows that it runs the checks, so it posts no claim. */
  readonly isClaimImplied: boolean;
  readonly machine: {
    readonly name: string;
    readonly jobs: number;
    readonly hasFreeSlot: boolean;
    readonly slotHolders: readonly string[];
    /** Other processes compete for the same slots. */
    readonly hasNeighbours: boolean;
    /** No other machine has run this queue's checks lately. */
    readonly isAlone: boolean;
    /** It is alone, and the tickets in view came from it too. This is found out only after a failure. */
    readonly isSelfContained: boolean;
    readonly detached: boolean;
    /** Its runs have been dying or failing, so other machines go first. */
    readonly defers: boolean;
    readonly cannotPublish: string | null;
  };
}

/** Why a process has nothing to do right now. */
export type Turn =
  | Stop
  | {
    readonly why: "not-now";
    readonly because: string;
    readonly wait?: Wait;
    readonly slotHolders?: readonly string[] | undefined;
  }
  | { readonly why: "running"; readonly subject: RunSubject };

/** What the host has to learn once results are recorded. It may also have staged commits to remove. */
export interface HostNews {
  /** The tickets that have a pull request. */
  readonly requests: readonly TicketEntry[];
}

/** The snapshot to go on with, or else that the refs have to be read again, at once or after a sleep. */
export type Next = Snapshot | "read" | Action & { do: "sleep" };

/** The lease renews itself, so that a long merge or checkout does not lose it. */
export type Action =
  /** With `lazily`, the next push takes the free lock together with its other updates. */
  | { readonly do: "take"; readonly lazily?: boolean }
  | { readonly do: "release" }
  | { readonly do: "read" }
  /** Changes the control state. It reaches the origin with the next lock entry. */
  | { readonly do: "note"; readonly control: Partial<Control> }
  | { readonly do: "count-rejection"; readonly refusals: Refusals }
  /** Lets other machines take runs first for this long. */
  | { readonly do: "defer"; readonly ms: number }
  | { readonly do: "start"; readonly span: Span; readonly fresh: boolean }
  /** Keeps other runs in this state directory from taking the next job slot. */
  | { readonly do: "claim-slot" }
  | { readonly do: "stop"; readonly runs: readonly LocalRun[] }
  | {
    readonly do: "post";
    readonly add: readonly Fact[];
    readonly remove: readonly PostedFact[];
    readonly claim?: RunSubject;
    /** The step goes on if the origin throttles this push. */
    readonly isOptional?: boolean;
  }
  | { readonly do: "stage"; readonly span: Span; readonly tickets: readonly TicketEntry[] }
  | { readonly do: "unstage"; readonly runs: readonly HostedRun[] }
  | { readonly do: "rerun"; readonly run: HostedRun }
  /** Ends the step unless the host's rules still allow these tickets. */
  | { readonly do: "confirm"; readonly tickets: readonly TicketEntry[] }
  | { readonly do: "announce"; readonly line: readonly Place[] }
  /** Ends the step unless the origin rejects the line. */
  | { readonly do: "publish"; readonly line: readonly Place[]; readonly news: HostNews | null }
  | { readonly do: "record"; readonly line: readonly Evaluated[]; readonly news: HostNews | null }
  | { readonly do: "roll-forward"; readonly landed: Oid }
  | { readonly do: "ask-host"; readonly announcement: Announcement }
  /** Treats the ticket as one that the origin has rejected. */
  | { readonly do: "set-aside"; readonly ticket: number; readonly error: AgentqError }
  | { readonly do: "fail"; readonly error: unknown }
  /** Ends the call with the origin's rejection of the first ticket. */
  | { readonly do: "report-rejection" }
  | {
    readonly do: "sleep";
    readonly turn: Turn;
    /** The next news that matters here is a whole run away. */
    readonly isCalm?: boolean;
    readonly atMostMs?: number;
    /** It has a run to start, and queues for a job slot. */
    readonly lacksSlot?: boolean;
    /** It has a run to start, and wakes when the load of this host changes. */
    readonly lacksCpus?: SharedHost | undefined;
    /** How long to leave the lock and the runs to others. */
    readonly yieldMs?: number;
  };

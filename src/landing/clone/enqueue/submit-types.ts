/** The inputs and results of submitting. */
import type { ObjectReader } from "../../../git/types.ts";
import type { Clock } from "../../../platform/clock.ts";
import type { TicketEntry } from "../../queue/chain/chain.ts";
import type { Snapshot } from "../../queue/chain/snapshot.ts";
import type { LockReservation } from "../../queue/lease/reservation.ts";
import type { SubmitRequest } from "../outbox/request.ts";
import type { Outbox, SubmissionRecord } from "../outbox/submissions.ts";
import type { WaitBudget } from "../outbox/wait-for-holder.ts";
import type { BeforePush } from "./before-push.ts";
import type { BesidePush } from "./enqueue.ts";

export interface SubmitOptions {
  readonly clock: Clock;
  readonly me: string;
  readonly objects: ObjectReader;
  /** The result of `beforePush()`. Without it, LFS content is not uploaded and submodules are not checked. */
  readonly beforePush?: BeforePush;
  /** Runs before a ticket is pushed, and throws to stop it. Without it, commits are not examined for secrets. */
  readonly guard?: (request: SubmitRequest, snapshot: Snapshot) => Promise<void>;
  /** A saved record takes what this request says about the candidate's history. */
  readonly history?: SubmitRequest;
  readonly submissions: Outbox;
  /** Make a new ticket even when this commit has one outstanding. */
  readonly again: boolean;
  /** Record it as an offline submission, so that a later command delivers it if this one fails. */
  readonly kept?: boolean;
  /** The caller will report a result. A cancellation that it has not seen yet is reported, not resubmitted. */
  readonly waits?: boolean;
  /** Limits the wait for another process's delivery. */
  readonly budget?: WaitBudget | undefined;
  /** Takes a free lock in the push of a new ticket. */
  readonly reservation?: LockReservation | undefined;
  readonly besidePush?: BesidePush | undefined;
  /** With it, simultaneous submits that use this state directory share pushes to a network origin. */
  readonly stateDirectory?: string;
  readonly signal?: AbortSignal;
  /** Receives notices about problems that do not affect the submission. */
  readonly onNote?: (text: string) => void;
  /** Receives a warning if a saved check is dropped. */
  readonly onWarning?: (text: string) => void;
}

export interface Submitted {
  readonly ticket: TicketEntry;
  readonly record: SubmissionRecord;
  /** False if the ticket comes from an earlier call. */
  readonly fresh: boolean;
}

/** What admission takes and gives. */
import type { AgentqError } from "../../../errors.ts";
import type { Oid } from "../../../git/types.ts";
import type { Context } from "../../call/context.ts";
import type { LandingSession } from "../../call/session.ts";
import type { SubmitPlace } from "../../outbox/matching.ts";
import type { SubmitRequest } from "../../outbox/request.ts";
import type { Outbox, SubmissionRecord } from "../../outbox/submissions.ts";
import type { TaskClaim } from "../../outbox/tasks.ts";

export interface Admission {
  /** Its clone and remote are the submitter's, also when another clone delivers the submission. */
  readonly context: Context;
  /** Null while the origin is unreachable. The submission is then admitted again when it is delivered. */
  readonly session: LandingSession | null;
  readonly place: SubmitPlace;
  /** Null only if nothing will be recorded. */
  readonly outbox: Outbox | null;
  /** Queue a new ticket, and keep the submissions that the candidate rewrites. */
  readonly again: boolean;
  /** The ticket that the submitter says this one replaces. */
  readonly replace?: number | undefined;
  /** The submitter described another change than the candidate, so it does not mean to repeat a cancelled one. */
  readonly namesOtherWork?: boolean | undefined;
  /** The submissions that the candidate replaces have been withdrawn. */
  readonly hasWithdrawn?: boolean;
  /** The command that hints name. Default: `submit`. */
  readonly command?: "submit" | "try";
  readonly warn: (text: string) => void;
}

/** An earlier submission that must not land beside the candidate. */
export interface Superseded {
  readonly record: SubmissionRecord;
  /** A rebase moved it below the candidate without changing it. This commit is queued in its place. */
  readonly copy: Oid | null;
}

declare const admitted: unique symbol;

/** A request that has passed every check. Only mod.ts makes one. */
export interface Admitted {
  readonly [admitted]: true;
  readonly admission: Admission;
  readonly request: SubmitRequest;
  /** The candidate is a copy of an urgent change, without the waiting tickets that it was committed on. */
  readonly isCopy: boolean;
  readonly task: TaskClaim | null;
  /** If it is set, the commit may wait for the ticket that it has, but gets no new one. */
  readonly objection: AgentqError | null;
}

/** A request that has passed the checks, and is admitted once these submissions and `--replace` are withdrawn. */
export interface Replacing {
  readonly admission: Admission;
  readonly request: SubmitRequest;
  readonly superseded: readonly Superseded[];
}

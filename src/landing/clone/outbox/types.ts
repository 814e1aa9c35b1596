/** The interface of the outbox. */
import type { AgentqError } from "../../../errors.ts";
import type { Oid } from "../../../git/types.ts";
import type { SubmissionRecord } from "./record.ts";

/** The command that uses the outbox. */
export interface Caller {
  /** The git directory of the caller's clone. It may be a record's clone that has been moved. */
  readonly clone?: () => string | undefined;
  readonly onWarning?: (text: string) => void;
}

export interface Outbox {
  /**
   * Lists the matching records, oldest first. Unusable records are skipped unless `candidate` is given.
   * @throws `io-error`, `payload-unreadable`
   */
  list(filter?: SubmissionFilter): Promise<SubmissionRecord[]>;
  /** Warnings about the damaged or too new records that listings have skipped. */
  damaged(): readonly string[];
  /** The names of the skipped records. */
  damagedNames(): string[];
  /** How many records the last listing found before filtering. */
  listed(): number;
  /** Stores a submission. The record is durable when this returns. */
  record(record: SubmissionRecord): Promise<void>;
  /** Protects an offline record's commit from `git gc` until it has a ticket or is removed. A failure only warns. */
  protect(record: SubmissionRecord): Promise<void>;
  /** Ends that protection, if there is any. */
  unprotect(record: SubmissionRecord): Promise<void>;
  /** Notes a submission's ticket. The note may be lost in a power failure. @throws `io-error` */
  settle(record: SubmissionRecord, ticket: number): void;
  /**
   * Moves an unusable record to the store's dead letters. Takes its name or submission id, and returns its name,
   * or null if there is no such record.
   * @throws `submission-busy` if a queue command has claimed it
   */
  setAside(name: string): Promise<string | null>;
  /** Notes whether the submitter has its ticket number and does not wait for the result. The note is not synced. */
  setReported(record: SubmissionRecord, reported: boolean): void;
  /** Deletes records whose results were reported, or that are obsolete. */
  forget(records: readonly SubmissionRecord[]): Promise<void>;
  /** A `submission-busy` error if something other than a delivery has claimed the record, else null. */
  foreignClaim(record: SubmissionRecord): Promise<AgentqError | null>;
  /**
   * Runs `deliver` with an exclusive claim on the submission. Returns null if another process holds it or it is
   * gone.
   */
  exclusively<T>(
    record: SubmissionRecord,
    deliver: (record: SubmissionRecord, learn: RecordUpdates) => Promise<T>,
  ): Promise<T | null>;
}

/** Filters that can be applied without reading the records. */
export interface SubmissionFilter {
  readonly candidate?: Oid;
  /** Only those that have no ticket yet. */
  readonly undelivered?: boolean;
  /** Only those with a ticket before this one. */
  readonly before?: number;
  /** True selects the records whose submitters do not wait for a result; false selects the others. */
  readonly reported?: boolean;
  /** Excludes this record. */
  readonly except?: SubmissionRecord;
}

/** Durable updates to a claimed record. */
export interface RecordUpdates {
  /** Replaces the record atomically. */
  change(record: SubmissionRecord): Promise<void>;
  /** Deletes the record before another process can claim it. */
  nothing(): Promise<void>;
  ticket(ticket: number): Promise<void>;
}

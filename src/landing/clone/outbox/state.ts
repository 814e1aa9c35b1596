/**
 * Derives the state of a submission from its record and the queue.
 *
 *     sending ──its process ends──▶ unconfirmed ◀──▶ resending
 *      │   └──── with --offline ──▶ saved                │
 *      ▼                              │                  │
 *     queued ◀────────────────────────┴──────────────────┘
 *      └──▶ finished
 */
import { hasResult } from "../../queue/chain/early.ts";
import type { Snapshot } from "../../queue/chain/snapshot.ts";
import { isOwn, type SubmitPlace } from "./matching.ts";
import { isBeingSent, isBeingSubmitted, isDue, type SubmissionRecord } from "./record.ts";

export type SubmissionState =
  /** Any command may deliver it. */
  | "saved"
  /** The process that recorded it is pushing it. */
  | "sending"
  /** That process has ended without a ticket. Its push may have succeeded. */
  | "unconfirmed"
  /** Another process has claimed an unconfirmed submission, to deliver it. */
  | "resending"
  | "queued"
  | "finished";

type Results = Pick<Snapshot, "early" | "next">;

/** Without the queue's results, a ticket counts as queued. */
export function stateOf(record: SubmissionRecord, results?: Results): SubmissionState {
  if (record.ticket !== null) {
    return results && hasResult(results, record.ticket) ? "finished" : "queued";
  }
  if (isDue(record)) return "saved";
  if (isBeingSubmitted(record)) return "sending";
  return isBeingSent(record) ? "resending" : "unconfirmed";
}

/** Whether a push was begun, so that the queue may have a ticket that the record does not know of. */
export const wasSent = ({ since }: SubmissionRecord): boolean => since !== undefined;

/**
 * The order in which a submit tries to continue its commit's records: saved ones, then outstanding ones (oldest first),
 * then those with an unreported result (newest first). Records from a clone that no longer exists come last.
 */
export function resumeOrder(
  records: readonly SubmissionRecord[],
  place: SubmitPlace,
  results: Results,
): SubmissionRecord[] {
  const states = new Map(records.map((record) => [record, stateOf(record, results)]));
  return [true, false].flatMap((own) => {
    const having = (...wanted: SubmissionState[]): SubmissionRecord[] =>
      records.filter((one) => isOwn(one, place) === own && wanted.includes(states.get(one)!));
    return [
      ...having("saved"),
      ...having("sending", "unconfirmed", "resending", "queued"),
      ...having("finished").reverse(),
    ];
  });
}

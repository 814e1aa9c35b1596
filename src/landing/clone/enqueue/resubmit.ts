/**
 * Handles a commit that is submitted again with other options. A record takes the new options, but a ticket cannot
 * change.
 */
import type { TicketEntry } from "../../queue/chain/chain.ts";
import type { SubmissionRecord } from "../outbox/submissions.ts";
import {
  flagsOf,
  requestOf,
  type SubmitRequest,
  termsOf,
  type TicketFlags,
} from "../outbox/request.ts";
import { nodeUtil } from "../../../platform/builtins.ts";
import { shortOid } from "../../../git/objects/oid.ts";

type Asked =
  & Pick<SubmitRequest, "verifyCmd" | "title" | "body" | "drops" | "accepts" | "includes">
  & TicketFlags;

/** True if the request's options differ from the record's. */
export function differsFromRequest(record: SubmissionRecord, request: SubmitRequest): boolean {
  return record.verifyCmd !== request.verifyCmd ||
    record.verifyTimeout !== Math.ceil(request.verifyTimeout) ||
    record.title !== request.title || record.drops.join("\0") !== request.drops.join("\0") ||
    request.body !== undefined && request.body !== record.body ||
    (record.accepts ?? []).join("\0") !== (request.accepts ?? []).join("\0") ||
    (request.includes ?? []).some((oid) => !record.includes?.includes(oid)) ||
    request.deferred?.replace !== undefined &&
      request.deferred.replace !== record.deferred?.replace ||
    !nodeUtil().isDeepStrictEqual(flagsOf(record), flagsOf(request));
}

/** A warning about the requested options that an existing ticket lacks, if there are any. */
export function ignoredOptions(
  { message }: TicketEntry,
  asked: Asked,
): string[] {
  return ignoredOptionsOf(message.ticket, requestOf(message), asked);
}

/** The same warning, from a local record of the ticket. */
export function ignoredOptionsOf(ticket: number, its: Asked, asked: Asked): string[] {
  const { verifyCmd, title, body, drops, accepts = [], includes = [], pr } = asked;
  const other = [
    ...(verifyCmd !== null && verifyCmd !== its.verifyCmd ? ["--verify-cmd"] : []),
    ...(title !== null && title !== its.title ? ["--title"] : []),
    ...(drops.some((path) => !its.drops.includes(path)) ? ["--drop"] : []),
    ...(accepts.some((id) => !its.accepts?.includes(id)) ? ["--accept"] : []),
    ...(includes.some((oid) => !its.includes?.includes(oid)) ? ["--include"] : []),
    ...(asked.urgent && !its.urgent ? ["--urgent"] : []),
    ...(asked.allowProtected && !its.allowProtected ? ["--allow-protected"] : []),
    ...(asked.restore && !its.restore ? ["--restore"] : []),
    ...(asked.merge && !its.merge ? ["--merge"] : []),
    ...(pr !== undefined && pr !== its.pr ? ["--pr"] : []),
  ];
  const lacking = `ticket ${ticket} was submitted without this`;
  return [
    ...other.length === 0 ? [] : [
      `${lacking} ${other.join(", ")} and cannot be changed. To queue a new ticket, add --again.`,
    ],
    // A second ticket would find nothing to land.
    ...body && body !== its.body ? [`${lacking} body of -m, and lands without it.`] : [],
  ];
}

/** Warns if the new options leave out a check that one of `records` had. */
export function warnOfLostCheck(
  records: readonly SubmissionRecord[],
  now: Asked,
  { onWarning }: { readonly onWarning?: (text: string) => void },
): void {
  if (now.verifyCmd !== null) return;
  for (const { candidate, verifyCmd } of records) {
    if (verifyCmd === null) continue;
    onWarning?.(
      `${shortOid(candidate)} was saved with --verify-cmd ${JSON.stringify(verifyCmd)} ` +
        "and submitted again without it, so that check is dropped",
    );
  }
}

/** Applies a request's options to a record. `at` is the wall time. */
export function withRequest(
  earlier: SubmissionRecord,
  request: SubmitRequest,
  { at, me }: { readonly at: number; readonly me?: string | undefined },
): SubmissionRecord {
  const {
    accepts: _accepts,
    urgent: _urgent,
    allowProtected: _allow,
    restore: _restore,
    merge: _merge,
    flatten: _flatten,
    pr: _pr,
    ...record
  } = earlier;
  return {
    ...record,
    ...(me !== undefined && { submitter: me }),
    submittedAt: Math.floor(at),
    ...termsOf(request),
    ...(request.createBranch && { createBranch: true }),
  };
}

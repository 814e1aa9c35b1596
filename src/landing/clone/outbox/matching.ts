/** Creates outbox records, and decides which clone, origin and queue a record belongs to. */
import { holdsCommit } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";
import { parseRemoteUrl } from "../../../git/transport/remote.ts";
import { formatOf, SHA1 } from "../../../git/objects/object-format.ts";
import { mountView } from "../../../platform/fs/mount.ts";
import type { Json } from "../../../store/types.ts";
import { submissionId } from "./ids.ts";
import { type SubmitRequest, termsOf } from "./request.ts";
import type { SubmissionRecord } from "./record.ts";
import { isSameOrigin, placeOfUrl } from "../../queue/objects/same-origin.ts";

export { isSameOrigin, placeOfUrl };

/** The clone that a submission comes from and the queue that it goes to. */
export type SubmitPlace = Pick<
  SubmissionRecord,
  "repository" | "clone" | "view" | "remote" | "url" | "namespace" | "branch" | "isDefault"
>;

/** Creates the record of a new submission. */
export function newRecord(
  request: SubmitRequest,
  place: SubmitPlace,
  options: { submitter: string; now: number; since?: Oid | null; by?: Json; kept?: boolean },
): SubmissionRecord {
  const { repository, clone, view, remote, url, namespace, branch, isDefault } = place;
  return {
    v: formatOf(request.candidate) === SHA1 ? 1 : 2,
    submission: submissionId(),
    repository,
    ...(clone !== undefined && { clone }),
    ...(view !== undefined && { view }),
    remote,
    url,
    namespace,
    branch,
    ...(isDefault && branch !== null && { isDefault }),
    candidate: request.candidate,
    submitter: options.submitter,
    submittedAt: Math.floor(options.now),
    ...termsOf(request),
    ...(request.createBranch && { createBranch: true }),
    ...(options.since === undefined ? { kept: true } : { since: options.since }),
    ...(options.kept && { kept: true }),
    ...(options.by !== undefined && { by: options.by }),
    ticket: null,
  };
}

/** True when a record belongs to this clone and queue. */
export function isSame(record: SubmissionRecord, place: SubmitPlace): boolean {
  return isFromHere(record, place) && isForQueue(record, place);
}

/**
 * True if two records may be the same submission. Only the origin knows whether its default branch is the named
 * one.
 */
export function mayBeSame(one: SubmissionRecord, other: SubmissionRecord): boolean {
  return one.candidate === other.candidate && mayShareOrder(one, other);
}

/** True if both are from one clone and may be for the same queue. Such records are delivered in order. */
export function mayShareOrder(one: SubmissionRecord, other: SubmitPlace): boolean {
  return one.namespace === other.namespace &&
    (one.branch === null || other.branch === null || one.branch === other.branch) &&
    isSameOrigin(one.url, other.url) && isFromHere(one, other);
}

/**
 * True if a record was made in this clone, or in one that no longer has the commit and so may have been moved
 * here. A clone in another container never counts as gone.
 */
export function isFromHere(
  record: Pick<SubmissionRecord, "repository" | "clone" | "view" | "candidate">,
  place: Pick<SubmitPlace, "repository" | "clone">,
): boolean {
  if (isOwn(record, place)) return true;
  return isInView(record) && !holdsCommit(record.repository, record.candidate);
}

/** True if a record was made in this same clone. */
export function isOwn(
  record: Pick<SubmissionRecord, "repository" | "clone" | "view">,
  place: Pick<SubmitPlace, "repository" | "clone">,
): boolean {
  if (record.clone !== undefined && record.clone === place.clone) return true;
  return record.repository === place.repository && isInView(record);
}

/** True unless the record's path is known to refer to another mount here. */
export function isInView(
  { repository, view }: Pick<SubmissionRecord, "repository" | "view">,
): boolean {
  return view === undefined || view === (mountView(repository) ?? view);
}

/** True when a record is for this queue. */
export function isForQueue(
  record: Pick<
    SubmissionRecord,
    "url" | "namespace" | "branch" | "isDefault" | "repository" | "clone" | "view"
  >,
  place: Pick<SubmitPlace, "url" | "namespace" | "branch" | "isDefault" | "repository" | "clone">,
): boolean {
  if (!isSameOrigin(record.url, place.url) || record.namespace !== place.namespace) return false;
  if (!isUrlKnown(record, place)) return false;
  if (record.branch === place.branch) return true;
  // A null branch means the origin's HEAD, whose name was unknown. It matches only the default branch.
  return place.isDefault === true &&
    (record.branch === null || (place.branch === null && record.isDefault === true));
}

/**
 * True if the record's URL means the same here as where it was made. A path or `localhost` differs between
 * containers.
 */
export function isUrlKnown(
  record: Pick<SubmissionRecord, "repository" | "clone" | "view" | "url">,
  place: Pick<SubmitPlace, "repository" | "clone">,
): boolean {
  return !isOfThisHost(record.url) || isOwn(record, place) || isInView(record);
}

function isOfThisHost(url: string): boolean {
  try {
    const location = parseRemoteUrl(url, "/");
    if (location.kind === "file") return true;
    const host = location.kind === "ssh" ? location.host : location.url.hostname;
    return /^(?:localhost|127\.[\d.]+|\[?::1\]?)$/i.test(host);
  } catch {
    return true;
  }
}

/** A request to land a commit: what the outbox records and a ticket carries. */
import { DEFAULTS, type Flags } from "../../../advice/command.ts";
import { shortOid } from "../../../git/objects/oid.ts";
import type { Oid } from "../../../git/types.ts";
import type { ReflogEntry } from "../../../git/refs/reflog.ts";
import type { After, Approval, Ticket } from "../../queue/chain/message-schemas.ts";

/** The ticket's schema describes each of them. */
type Terms = Readonly<NonNullable<Ticket["agentq"]>>;

/** The options that have the same name in a request, a ticket and a document. */
export type TicketFlags = Pick<
  Terms,
  "urgent" | "allowProtected" | "restore" | "merge" | "flatten" | "pr" | "key"
>;

/** What the clone knows about the candidate, and about where it comes from. */
type Source = Pick<
  Terms,
  "task" | "replaces" | "base" | "repeats" | "subject" | "author" | "worktree" | "body"
>;

/** What other clones need in order to report and finish the task. */
type Sharing = Pick<
  Terms,
  "follows" | "unattended" | "description" | "reverts" | "suspect"
>;

export interface SubmitRequest extends TicketFlags, Source, Sharing {
  readonly candidate: Oid;
  readonly verifyCmd: string | null;
  /** In seconds. It is rounded up when written, because other clients cannot read fractions. */
  readonly verifyTimeout: number;
  readonly title: string | null;
  readonly drops: readonly string[];
  /** Ids of the gate findings that the submitter accepts. */
  readonly accepts?: readonly string[];
  /** Commits of cancelled or refused tickets that this one lands on purpose. */
  readonly includes?: readonly Oid[] | undefined;
  /** The unlanded tickets below the candidate, whose commits it must not land. */
  readonly after?: readonly After[] | undefined;
  /** No ticket below this number has the key. It is not part of the ticket. */
  readonly keyFreeBelow?: number | undefined;
  readonly deferred?: Deferred;
  /** Create the branch if the origin does not have it. */
  readonly createBranch?: boolean;
}

export const MAX_SAVED_REFLOG = 500;

/** What the admission of a saved submission needs from its submit. It is not part of the ticket. */
export interface Deferred {
  /** The tickets that the candidate rewrites have yet to be cancelled. */
  readonly supersedes: boolean;
  readonly replace?: number;
  /** The reflog of a linked worktree's HEAD, which is deleted with the worktree. */
  readonly reflog?: readonly ReflogEntry[];
}

/** The contents of a ticket that is about to be queued. */
export interface Draft extends Omit<SubmitRequest, "createBranch"> {
  readonly submitter: string;
  readonly submission: string;
  /** The label that queued the pull request. */
  readonly label?: string;
  /** It is not part of a request, so that no repair or saved submission can inherit it. */
  readonly approved?: Approval;
  /** Milliseconds since 1970. For display only. */
  readonly submittedAt: number;
}

/** The flags that are set, without any other field. */
export function flagsOf(
  { urgent, allowProtected, restore, merge, flatten, pr, key }: TicketFlags = {},
): TicketFlags {
  return {
    ...(urgent && { urgent }),
    ...(allowProtected && { allowProtected }),
    ...(restore && { restore }),
    ...(merge && { merge }),
    ...(flatten && { flatten }),
    ...(pr !== undefined && { pr }),
    ...(key !== undefined && { key }),
  };
}

/** Fields that are not set are left out. */
export const sharingOf = (
  { follows, unattended, description, reverts, suspect }: Sharing,
): Sharing => ({
  ...(description && { description }),
  ...(reverts !== undefined && { reverts }),
  ...(suspect && { suspect }),
  ...(follows && { follows }),
  ...(unattended && { unattended }),
});

/** The request that a ticket was made from. An approval is no part of it. */
export function requestOf(
  { candidate, verify_cmd, verify_timeout, agentq }: Ticket,
): SubmitRequest {
  const terms = termsOf({
    ...agentq,
    candidate,
    verifyCmd: verify_cmd ?? null,
    verifyTimeout: verify_timeout ?? DEFAULTS.verifyTimeout as number,
    title: agentq?.title ?? null,
    drops: agentq?.drops ?? [],
  });
  return { candidate, ...terms };
}

/** The fields that a request contributes to its record and its ticket. Empty optional ones are left out. */
export function termsOf(request: SubmitRequest) {
  const { verifyCmd, title, accepts = [], replaces, subject, author, worktree } = request;
  return {
    verifyCmd,
    verifyTimeout: Math.ceil(request.verifyTimeout),
    title,
    ...(request.body && { body: request.body }),
    drops: [...request.drops],
    ...(accepts.length > 0 && { accepts: [...accepts] }),
    ...(replaces && { replaces }),
    ...(request.base && { base: request.base }),
    ...(request.repeats && { repeats: true }),
    ...(subject && { subject }),
    ...(author && { author }),
    ...(worktree && { worktree }),
    ...(request.includes?.length && { includes: [...request.includes] }),
    ...(request.task && { task: request.task }),
    ...sharingOf(request),
    ...(request.after?.length && { after: [...request.after] }),
    ...(request.keyFreeBelow !== undefined && { keyFreeBelow: request.keyFreeBelow }),
    ...(request.deferred && { deferred: request.deferred }),
    ...flagsOf(request),
  };
}

/** The fields that say what the clone knows about the candidate's history. Those that are not set are left out. */
export function historyOf(
  { base, repeats, replaces, includes, task, after, follows }: SubmitRequest,
): Partial<SubmitRequest> {
  return {
    ...(base && { base }),
    ...(repeats && { repeats }),
    ...(replaces && { replaces }),
    ...(includes && { includes }),
    ...(task && { task }),
    ...(follows && { follows }),
    ...(after && { after }),
  };
}

/** The flags that submit a request again from a clone whose HEAD is `head`. */
export function submitFlags(request: SubmitRequest, head: Oid | null): Flags {
  const { candidate, pr } = request;
  return {
    candidate: pr === undefined && candidate !== head && shortOid(candidate),
    ...termFlags(request),
  };
}

/** Those of {@link submitFlags} that do not depend on the commit. */
export function termFlags(request: Omit<SubmitRequest, "candidate">): Flags {
  const { verifyCmd, verifyTimeout, title, createBranch } = request;
  return {
    ...(verifyCmd && { verifyCmd, verifyTimeout }),
    title: title || null,
    ...flagsOf(request),
    createBranch,
    include: request.includes?.map(shortOid),
    drop: request.drops,
    accept: request.accepts,
  };
}

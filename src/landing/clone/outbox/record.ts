/** The format of an outbox record, and of the claim that says which process holds it. */
import * as z from "zod/mini";
import { Buffer } from "node:buffer";
import { attempt } from "../../../errors.ts";
import type { Oid } from "../../../git/types.ts";
import {
  isProcessAlive,
  type ProcessIdentity,
  processIdentity,
} from "../../../platform/process/host.ts";
import { identitySchema } from "../../../platform/process/identity-schema.ts";
import type { Claim, Json } from "../../../store/types.ts";
import { afterSchema, count, followsSchema, oid } from "../../queue/chain/message-schemas.ts";
import { MAX_COMMAND_BYTES, MAX_LIST_BYTES, MAX_TITLE_BYTES } from "../../queue/chain/messages.ts";
import { leaseLeft } from "./foreign-claim.ts";
import { pushing } from "./in-flight.ts";
import { type Draft, type SubmitRequest, termsOf } from "./request.ts";

/** Longer than any submission's id. */
const MAX_NAME_BYTES = 200;

/** A submission whose result has not been reported on this machine. */
export interface SubmissionRecord extends SubmitRequest {
  /** 2 with SHA-256 ids, so that older versions report the record as newer, not as damaged. */
  readonly v: 1 | 2;
  readonly submission: string;
  /** The git directory of the clone it was submitted from. */
  readonly repository: string;
  /** That directory's path-independent id, and the id of the mount that the path is in (see mount.ts). */
  readonly clone?: string | undefined;
  readonly view?: string | undefined;
  /** The remote's name or URL as given, without credentials. */
  readonly remote: string;
  /** The origin's URL in a form that is safe to print. */
  readonly url: string;
  readonly namespace: string;
  /** Null means the origin's HEAD, whose name was not known. */
  readonly branch: string | null;
  /** The branch was the origin's HEAD, or no branch was specified. */
  readonly isDefault?: boolean;
  readonly submitter: string;
  readonly submittedAt: number;
  /** The queue's head before the first push. Absent if nothing was pushed, and null if the queue did not exist. */
  readonly since?: Oid | null;
  /** Saved with `--offline`: any later command delivers it, even after failed attempts. */
  readonly kept?: boolean;
  /** Saved with `--again` after an unconfirmed push. If that push succeeded, a second ticket is wanted. */
  readonly again?: boolean;
  /** The process that recorded the submission in order to push it at once. */
  readonly by?: Json;
  /** The process that was delivering it when it was listed. Not stored. */
  readonly holder?: Json;
  /** The ticket number, or null until it is known. */
  readonly ticket: number | null;
}

const text = z.string();
const flag = z.optional(z.boolean());
const upTo = (bytes: number) => text.check(z.refine((value) => Buffer.byteLength(value) <= bytes));
const list = z.array(text).check(
  z.refine((all) => Buffer.byteLength(all.join("\n")) <= MAX_LIST_BYTES),
);

/** A record that exceeds a ticket's limits was edited by hand and is invalid. Unknown fields are allowed. */
const recordSchema = z.object({
  v: z.literal([1, 2]),
  submission: upTo(MAX_NAME_BYTES),
  repository: text,
  remote: text,
  url: text,
  namespace: text,
  branch: z.nullable(text),
  candidate: oid,
  submitter: upTo(MAX_TITLE_BYTES),
  submittedAt: z.number(),
  verifyCmd: z.nullable(upTo(MAX_COMMAND_BYTES)),
  verifyTimeout: z.number().check(z.nonnegative()),
  title: z.nullable(upTo(MAX_TITLE_BYTES)),
  drops: list,
  accepts: z.optional(list),
  replaces: z.optional(z.object({ ticket: count, candidate: oid })),
  base: z.optional(oid),
  repeats: flag,
  subject: z.optional(upTo(MAX_TITLE_BYTES)),
  author: z.optional(upTo(MAX_TITLE_BYTES)),
  worktree: z.optional(upTo(MAX_TITLE_BYTES)),
  includes: z.optional(z.array(oid)),
  task: z.optional(z.string()),
  follows: z.optional(followsSchema),
  unattended: flag,
  description: z.optional(z.string()),
  body: z.optional(z.string()),
  reverts: z.optional(count),
  suspect: z.optional(oid),
  key: z.optional(z.string()),
  keyFreeBelow: z.optional(z.int()),
  after: z.optional(z.array(afterSchema)),
  deferred: z.optional(z.object({
    supersedes: z.boolean(),
    replace: z.optional(count),
    reflog: z.optional(
      z.array(z.object({ old: z.nullable(oid), new: oid, seconds: z.number(), message: text })),
    ),
  })),
  since: z.nullish(oid),
  isDefault: flag,
  kept: flag,
  again: flag,
  createBranch: flag,
  urgent: flag,
  allowProtected: flag,
  restore: flag,
  merge: flag,
  flatten: flag,
  pr: z.optional(count),
  clone: z.optional(text),
  view: z.optional(text),
});

/** Whether `value` is a valid record that matches the message's name. */
function isRecord(name: string, value: unknown): value is SubmissionRecord {
  return recordSchema.safeParse(value).success && nameOf(value as SubmissionRecord) === name;
}

/** A record's name in the store. It starts with the candidate, so a search by commit reads no other records. */
export function nameOf(record: { candidate: Oid; submission: string }): string {
  return `${record.candidate.slice(0, 16)}.${record.submission}`;
}

/** The submission's id in a record's name. */
export const submissionIn = (name: string): string => name.slice(name.indexOf(".") + 1);

/** The record in a message, with the ticket from its claim. Null if it is damaged or from a newer agentq. */
export function recordOf(claim: Claim): SubmissionRecord | null {
  if (claim.unreadable) return null;
  const record: unknown = attempt(() => claim.json());
  return isRecord(claim.receipt.id, record) ? { ...record, ticket: ticketIn(claim.owner) } : null;
}

/** The ticket in a claim's note. */
export function ticketIn(note: Json | null): number | null {
  const ticket = (note as { ticket?: unknown } | null)?.ticket;
  return Number.isSafeInteger(ticket) ? ticket as number : null;
}

/** The claim note that identifies this process. `life` is its liveness marker (delivery-liveness.ts). */
export function owner(now = Date.now(), life?: string): Record<string, Json> {
  return { ...processIdentity(), at: now, ...(life && { life }) };
}

function identityIn(note: Json | null): ProcessIdentity | null {
  return identitySchema.safeParse(note).success ? note as unknown as ProcessIdentity : null;
}

/** Whether the claim belongs to an agentq process that is delivering the record or has delivered it. */
export function isDelivery(note: Json | null): boolean {
  return identityIn(note) !== null || ticketIn(note) !== null;
}

export function isOurs(note: Json | null): boolean {
  const found = identityIn(note);
  const me = processIdentity();
  return found !== null && found.pid === me.pid && found.startTime === me.startTime &&
    found.bootId === me.bootId && found.pidNamespace === me.pidNamespace;
}

/**
 * True if any command may deliver the record: it was saved offline, has no ticket, and its submitter is not
 * pushing it.
 */
export function isDue(record: SubmissionRecord): boolean {
  const { kept, since, ticket } = record;
  return ticket === null && (kept === true || since === undefined) && !isBeingSubmitted(record);
}

/** True while the process that recorded a submission may still be pushing it. */
export function isBeingSubmitted({ submission, by = null }: SubmissionRecord): boolean {
  if (isOurs(by)) return pushing.has(submission);
  const found = identityIn(by);
  return found !== null && isProcessAlive(found) === "alive";
}

/** True while the process that recorded a submission, or one that delivers it, may be pushing it. */
export function isBeingSent(record: SubmissionRecord): boolean {
  const { holder = null } = record;
  return isBeingSubmitted(record) || (isDelivery(holder) && !isFree(holder));
}

/** The reason why a record in a newer format is unusable. */
export const NEWER = "a newer agentq wrote it";

/** Why a stored message is not a usable record, or null if it is one. */
export function unusable(claim: Claim): string | null {
  if (claim.unreadable) return claim.unreadable.message;
  let version: unknown;
  try {
    const record = claim.json();
    if (isRecord(claim.receipt.id, record)) return null;
    version = (record as { v?: unknown } | null)?.v;
  } catch (error) {
    return (error as Error).message;
  }
  return typeof version === "number" && version > 1 ? NEWER : "it is not a valid submission record";
}

/** A claim expires after this many milliseconds if its process cannot be observed. */
const HELD_MS = 60_000;

/**
 * True if a claim may be taken over: its process has exited, its lease has expired, or it is old and its process
 * is in another container or boot. A wrong guess is safe. The holder checks its claim before it pushes, and a
 * submission id gets only one ticket.
 */
export function isFree(note: Json | null, now = Date.now()): boolean {
  const found = identityIn(note);
  if (found === null) return (leaseLeft(note, now) ?? 1) <= 0;
  const liveness = isProcessAlive(found);
  if (liveness !== "unknown") return liveness === "gone";
  const { at } = note as { at?: unknown };
  return typeof at !== "number" || Math.abs(now - at) > HELD_MS;
}

/** The ticket that a record asks for. */
export function draftOf(record: SubmissionRecord): Draft {
  const { candidate, submitter, submission, submittedAt } = record;
  return { candidate, submitter, submission, submittedAt, ...termsOf(record) };
}

/** What a later ticket of a task takes over from the earlier ones. */
import { DEFAULTS } from "../../../advice/command.ts";
import type { Oid } from "../../../git/types.ts";
import { isMergeRefusal, REASONS } from "../../queue/chain/reasons.ts";
import { flagsOf, type SubmitRequest } from "../outbox/request.ts";
import { isOnBranch, lastTicket, type Task, type TaskFlags } from "./task.ts";

const DEFAULT_TIMEOUT = DEFAULTS.verifyTimeout as number;

/** A request without any option. */
export const plainRequest = (candidate: Oid): SubmitRequest => ({
  candidate,
  verifyCmd: null,
  verifyTimeout: DEFAULT_TIMEOUT,
  title: null,
  drops: [],
});

export const union = <T>(...lists: readonly (readonly T[] | undefined)[]): T[] => [
  ...new Set(lists.flatMap((list) => list ?? [])),
];

export function taskFlagsOf(request: SubmitRequest): TaskFlags {
  const { title, verifyCmd, verifyTimeout, drops, accepts = [], includes = [] } = request;
  return {
    ...(title && { title }),
    ...(request.body && { body: request.body }),
    ...(verifyCmd && { verifyCmd, verifyTimeout }),
    ...(drops.length > 0 && { drops: [...drops] }),
    ...(accepts.length > 0 && { accepts: [...accepts] }),
    ...(includes.length > 0 && { includes: [...includes] }),
    ...flagsOf(request),
  };
}

/** The request's own options win, and lists are joined. Admission decides whether it can still be urgent. */
export function withFlags(request: SubmitRequest, flags: TaskFlags): SubmitRequest {
  const hasTimeout = request.verifyTimeout !== DEFAULT_TIMEOUT;
  return {
    ...request,
    ...flagsOf({ ...flags, urgent: false }),
    title: request.title ?? flags.title ?? null,
    ...(flags.body && { body: request.body ?? flags.body }),
    // An empty command takes the task's own check away.
    verifyCmd: flags.verifyCmd
      ? (request.verifyCmd ?? flags.verifyCmd) || null
      : request.verifyCmd ?? null,
    verifyTimeout: hasTimeout ? request.verifyTimeout : flags.verifyTimeout ?? DEFAULT_TIMEOUT,
    drops: union(flags.drops, request.drops),
    accepts: union(flags.accepts, request.accepts),
  };
}

/**
 * The ticket that the gate compares a rewrite of the task with: the first that had a conflict. A blocked one counts
 * too, because it was refused before its conflicts could show.
 */
export function replacedTicket(task: Task): SubmitRequest["replaces"] {
  const last = lastTicket(task);
  if (isOnBranch(last)) return undefined;
  const refused = task.tickets.find(({ reason }) => reason !== null && isMergeRefusal(reason)) ??
    (last.reason === REASONS.blocked ? last : undefined);
  if (refused === undefined || refused.ticket === null) return last.replaces;
  const { ticket, candidate, base, replaces } = refused;
  return replaces ?? { ticket, candidate, ...(base && { base }) };
}

/**
 * Writes a submission into the record of its task.
 *
 *     claimed, without a ticket ──▶ saved or pushed ──▶ ticket noted ──▶ included tasks removed
 *
 * If the process dies after the push, `refreshTasks` finds the ticket by the task's id.
 */
import type { Oid } from "../../../git/types.ts";
import type { Requirement } from "../../settings/requires.ts";
import { marksOf } from "../../lander/integrate/provenance/commits.ts";
import type { SubmitPlace } from "../outbox/matching.ts";
import type { SubmitRequest } from "../outbox/request.ts";
import { orElse } from "./holdings.ts";
import { union } from "./inherit.ts";
import { ticketNumbers } from "./naming.ts";
import type { TaskStore } from "./store.ts";
import {
  type Attempt,
  isInQueue,
  isOnBranch,
  lastTicket,
  type Task,
  type TaskFlags,
} from "./task.ts";
import { ELSEWHERE } from "./worktree-id.ts";

/** A task keeps this many of its newest commits and marks. */
const MAX_KEYS = 4096;

/** What admission has found a request to be. */
export interface TaskClaim {
  /** Null for a new task. */
  readonly name: string | null;
  readonly title: string;
  readonly flags: TaskFlags;
  /** The commit in the clone. An urgent ticket's candidate may be a copy of it. */
  readonly head: Oid;
  readonly commits: readonly Oid[];
  /** The tasks that it is stacked on, lowest first, each with its last commit in the candidate. */
  readonly below: readonly { readonly name: string; readonly commit: Oid }[];
  /** The names of the tasks that become a part of it. */
  readonly includes: readonly string[];
  /** The task's earlier tickets must not land beside this one. */
  readonly supersedes: boolean;
  /** The tasks above it are replayed and queued after it. */
  readonly requeuesAbove: boolean;
  /** It waits beside the task's original ticket, and changes nothing else about the task. */
  readonly isResolution?: boolean;
}

/** Records that the request is about to be saved or pushed. `since` is the least number that a push can give it. */
export async function recordClaim(
  store: TaskStore,
  { name, title, flags, head, commits, below, supersedes, isResolution }: TaskClaim,
  { candidate, worktree, replaces, after, follows, shared, unattended }: SubmitRequest,
  place: SubmitPlace,
  { since, again, requires }:
    & { readonly since: number | undefined; readonly again: boolean }
    & Requirement,
): Promise<Task> {
  const { remote, url, namespace, branch, isDefault = false } = place;
  const parent = below.at(-1);
  const base = candidate === head ? parent?.commit : undefined;
  const pending: Attempt = {
    ticket: null,
    candidate,
    base,
    replaces,
    since,
    by: follows?.by,
    reason: null,
    ...(isResolution && { after: [...after!] }),
  };
  const fields = {
    ...{ title, flags, head, remote, url, namespace, branch, isDefault, shared, unattended },
    requires,
    worktree: worktree ?? null,
    parent: parent?.name ?? null,
    base: parent?.commit ?? null,
    commits: [...commits],
    marks: commits.flatMap((oid) => orElse([], () => marksOf(store.clone.objects, oid)))
      .slice(-MAX_KEYS),
  };
  const continued = name && await store.update(name, (old) => ({
    ...old,
    ...(!isResolution && fields),
    branch: branch ?? old.branch,
    commits: [...old.commits.filter((oid) => !commits.includes(oid)), ...commits].slice(-MAX_KEYS),
    marks: union(old.marks, fields.marks).slice(-MAX_KEYS),
    tickets: withPending(old, pending, again)
      .map((one) => supersedes && one.candidate !== candidate ? { ...one, replaced: true } : one),
    mark: undefined,
    reopenedAt: undefined,
    isOvertaken: undefined,
    lender: old.shared && old.lender?.worktree !== ELSEWHERE ? old.lender : undefined,
  }));
  const isSame = (other: Task): boolean => other.head === head && isInQueue(other, place);
  if (continued) return continued;
  // A failed submit may have had a namespace that the origin refuses, or no chance to ask for the branch.
  const isMisdirected = (other: Task): boolean =>
    !isInQueue(other, place) &&
    isInQueue({
      ...other,
      namespace,
      branch: other.branch ?? (lastTicket(other).failure ? branch : null),
    }, place) &&
    ticketNumbers(other).length === 0 && commits.includes(other.head);
  const made = await store.create({ ...fields, tickets: [pending] }, isSame);
  for (const other of store.list().filter(isMisdirected)) await store.remove(other.name);
  return made;
}

function withPending(task: Task, pending: Attempt, again: boolean): Attempt[] {
  const isSame = ({ candidate }: Attempt): boolean => candidate === pending.candidate;
  const last = lastTicket(task);
  // A repeated submit finds this ticket, which stands even if that submit is killed.
  const stands = last.ticket !== null && (last.reason === null || isOnBranch(last));
  if (!again && isSame(last) && stands) return task.tickets;
  const earlier = task.tickets.find((one) => one.ticket === null && isSame(one));
  // An earlier push may have succeeded unnoticed.
  const since = earlier?.since ?? pending.since;
  return [...task.tickets.filter((one) => one !== earlier && !one.failure), {
    ...pending,
    since,
    fault: earlier?.fault,
  }];
}

/** Notes the ticket of a claim. A repeated submit may have found one that the task had already. */
export async function noteTicket(
  store: TaskStore,
  name: string,
  { ticket, candidate }: { readonly ticket: number; readonly candidate: Oid },
): Promise<void> {
  await store.update(name, (task) => {
    const find = (number: number | null): Attempt | undefined =>
      task.tickets.find((one) => one.ticket === number && one.candidate === candidate);
    const [pending, known] = [find(null), find(ticket)];
    // A queue that was made anew can give out the same number again.
    const isKnown = known && ticket < (pending?.since ?? Infinity);
    const noted = isKnown ? known : { ...pending, ticket, candidate, reason: null };
    return {
      ...task,
      tickets: [...task.tickets.filter((one) => one !== pending && one !== known), noted],
    };
  });
}

/** Ends the tasks that have become a part of another. One whose own ticket can still land stays. */
export async function absorb(
  store: TaskStore,
  into: string,
  names: readonly string[],
): Promise<void> {
  for (const task of names.flatMap((name) => store.get(name) ?? [])) {
    const { ticket, reason, landed } = lastTicket(task);
    if (landed || reason === null && ticket !== null) continue;
    await store.update(into, (one) => ({ ...one, commits: union(task.commits, one.commits) }));
    for (const child of store.list().filter(({ parent }) => parent === task.name)) {
      await store.update(child.name, (one) => ({ ...one, parent: into }));
    }
    await store.remove(task.name);
  }
}

/** Takes back a claim whose submission another process has delivered, and noted, since the claim's snapshot. */
export async function dropDeliveredClaim(
  store: TaskStore,
  name: string,
  candidate: Oid,
): Promise<void> {
  await store.update(name, (task) => {
    const same = task.tickets.filter((one) => one.candidate === candidate);
    const pending = same.find(({ ticket }) => ticket === null);
    const isDelivered = same.some(({ ticket }) =>
      ticket !== null && ticket >= (pending?.since ?? Infinity)
    );
    return isDelivered ? { ...task, tickets: task.tickets.filter((one) => one !== pending) } : task;
  });
}

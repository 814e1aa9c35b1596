/**
 * Keeps an earlier task from landing unseen with a new one. An agent that gives a task up often leaves its commits in
 * the clone.
 *
 *   the earlier task…                                       `submit`…
 *   has landed, or still waits                              leaves it to its own ticket
 *   still waits, and is here under other ids                names it in the ticket, in case it is cancelled later
 *   is the one that is submitted again, or is included      continues it
 *   was refused, and the new work changes a refused file    continues it
 *   was refused for a conflict, and has been merged since   continues it
 *   was cancelled, or refused in any other case             stops
 *
 * The refused files are those that the refusal names, or else all of the task's.
 * The clone's own notes decide, so the origin is asked only for a result that this clone has not read.
 */
import { AgentqError } from "../../../errors.ts";
import { type CommitReader, commitsBetween } from "../../../git/history/history.ts";
import type { Oid } from "../../../git/types.ts";
import { pathText } from "../../../merge/state.ts";
import { commandFor, submitCommand } from "../../call/commands.ts";
import { stateOrNull } from "../../call/session.ts";
import { findResult } from "../../chain/early.ts";
import { isBehindGap } from "../../chain/messages.ts";
import { REASONS } from "../../chain/reasons.ts";
import { describeWork, flagFor, wayOut } from "../../integrate/earlier-work.ts";
import { changedPaths, marksOf, parentsOf } from "../../integrate/provenance/commits.ts";
import { newCommits } from "../../integrate/provenance/landed.ts";
import { lineagesOf } from "../../integrate/provenance/originals.ts";
import { partsOf } from "../../integrate/provenance/parts.ts";
import { cloneHistory } from "../../integrate/provenance/reflog.ts";
import { readControl } from "../../lease/control.ts";
import type { SubmitRequest } from "../../outbox/request.ts";
import { isOnBranch, readTasks, type Task, type TaskClaim, writeTask } from "../../outbox/tasks.ts";
import { isMergeRefusal } from "../conclude/refusals.ts";
import { hasNewStops, orElse, upstreamOf } from "./clone-view.ts";
import type { Admission, Superseded } from "./types.ts";

/** Only this many of a candidate's newest commits are examined. */
const MAX_COMMITS = 1024;
/** A ticket names at most this many of the tickets that it continues, and of those that it copies. */
const MAX_INCLUDES = 256;

export interface EarlierWork {
  /** The request, with the candidates that it continues in `includes`, and those that it copies in `copies`. */
  readonly request: SubmitRequest;
  readonly task: TaskClaim | null;
  readonly objection: AgentqError | null;
}

/** An unlanded commit of the candidate, or a commit that a rebuild made it from. */
interface Commit {
  readonly oid: Oid;
  readonly isMerge: boolean;
  /** The id of the commit in the candidate, and then its marks. */
  readonly keys: readonly string[];
  /** Undefined if it is new. */
  readonly task: Task | undefined;
}

export async function examineEarlierWork(
  admission: Admission,
  request: SubmitRequest,
  superseded: readonly Superseded[],
): Promise<EarlierWork> {
  const { context, replace, namesOtherWork } = admission;
  const { candidate, includes: given = [] } = request;
  const { objects } = context.repository();
  // A pull request shows its commits to its reviewers.
  if (request.pr !== undefined || !stateOrNull(context) || !hasNewStops(admission, candidate)) {
    return { request, task: null, objection: null };
  }
  const commits = await unlandedCommits(admission, candidate);
  const newest = commits.findLast(({ isMerge }) => !isMerge);

  function isContinued(task: Task): boolean {
    if (task.ticket === replace || given.includes(task.candidate)) return true;
    if (commits.some((one) => one.task === task && given.includes(one.oid))) return true;
    if (task.reason === REASONS.cancelled) return commits.at(-1)!.task === task && !namesOtherWork;
    if (newest?.task === task) return true;
    if (task.reason !== null) return isRepaired(objects, task, commits);
    return superseded.some(({ record, copy }) => record.candidate === task.candidate && !copy);
  }
  const tasks = [...new Set(commits.flatMap(({ task, isMerge }) => task && !isMerge ? task : []))];
  const continues = tasks.filter(isContinued);
  const unseen = tasks.filter((task) => task.reason !== null && !continues.includes(task));
  const keys = commits.flatMap(({ task, keys }) => !task || continues.includes(task) ? keys : []);
  const inherited = continues.flatMap((task) => [task.candidate, ...task.includes]);
  const includes = [...new Set([...given, ...inherited])]
    .filter((oid) => oid !== candidate).slice(0, MAX_INCLUDES);
  const copies = tasks.filter((task) =>
    task.reason === null && !continues.includes(task) &&
    !commits.some(({ keys }) => keys[0] === task.candidate)
  ).slice(0, MAX_INCLUDES)
    .map((task) => ({ candidate: task.candidate, commits: changesOf(task, commits) }));
  return {
    request: {
      ...request,
      ...(includes.length > 0 && { includes }),
      // An empty list replaces that of an earlier admission.
      ...((copies.length > 0 || request.copies) && { copies }),
    },
    task: { keys, continues },
    objection: unseen.length > 0 ? objectionTo(admission, request, unseen, commits) : null,
  };
}

const changesOf = (task: Task, commits: readonly Commit[]): Oid[] =>
  commits.filter((one) => one.task === task && !one.isMerge).map(({ oid }) => oid);

/** The commits that the candidate would add, parents first. */
async function unlandedCommits(admission: Admission, candidate: Oid): Promise<Commit[]> {
  const { context, place } = admission;
  const clone = context.repository();
  const { objects } = clone;
  const upstream = upstreamOf(admission);
  if (upstream === null) return [];
  const ahead = orElse([], () => newCommits(objects, upstream, candidate)).slice(-MAX_COMMITS);
  const lineages = orElse(null, () => lineagesOf(objects, ahead, cloneHistory(clone, null)));
  const versionsOf = (oid: Oid): Oid[] => [oid, ...lineages?.get(oid)?.versions ?? []];
  // Nothing can ride along with a single new commit.
  const isAlone = ahead.flatMap(versionsOf).length < 2;
  const tasks = readTasks(context.stateDirectory, place, isAlone ? candidate : undefined);
  const owners = new Map(tasks.toReversed().flatMap((task) => task.keys.map((key) => [key, task])));
  const keysOf = (oid: Oid): string[] => [oid, ...orElse([], () => marksOf(objects, oid))];
  // A commit that only looks like one of a task is no copy while the task's own commits are here.
  const ownerOf = (oid: Oid): Task | undefined =>
    owners.get(oid) ??
      keysOf(oid).map((key) => owners.get(key)).find((task) =>
        task && !ahead.includes(task.candidate)
      );
  const current = new Map<Task, Task>();
  async function taskOf(oid: Oid): Promise<Task | undefined> {
    const noted = ownerOf(oid);
    if (noted && !current.has(noted)) current.set(noted, await withReason(admission, noted));
    return noted && current.get(noted);
  }

  /** Lists the parts of a rebuilt commit in its place, if one of them belongs to another unlanded task. */
  async function split(commit: Commit): Promise<Commit[]> {
    const parts: Commit[] = [];
    for (
      const oid of partsOf(objects, versionsOf(commit.oid), (part) => ownerOf(part) !== undefined)
    ) {
      const task = await taskOf(oid);
      parts.push({ ...commit, oid, task: task && !isOnBranch(task) ? task : commit.task });
    }
    return parts.some(({ task }) => task !== commit.task) ? parts : [commit];
  }

  const landed = new Set<Oid>();
  const commits: Commit[] = [];
  for (const oid of ahead.toReversed()) {
    if (landed.has(oid)) continue;
    const task = await taskOf(oid);
    const commit = { oid, keys: keysOf(oid), task, isMerge: parentsOf(objects, oid).length > 1 };
    if (task === undefined || !isOnBranch(task)) commits.unshift(...await split(commit));
    else if (task.candidate === oid) {
      for (const squashed of commitsBetween(objects, upstream, oid)) landed.add(squashed);
    }
  }
  return commits;
}

/** Asks the queue about a task whose end this clone has not seen. */
async function withReason({ context: { signal }, session }: Admission, task: Task): Promise<Task> {
  if (task.reason !== null || task.ticket === null || session === null) return task;
  const { queue, snapshot } = session;
  const result = await findResult(queue, snapshot, task.ticket, signal)
    .catch((error) => isBehindGap(error) ? null : Promise.reject(error));
  if (result === null) {
    const { cancelled } = await readControl(queue, snapshot.lock, signal);
    return cancelled.includes(task.ticket) ? { ...task, reason: REASONS.cancelled } : task;
  }
  const { candidate, landed, reason, files } = result.message;
  // A queue that was restored from a backup gives the number to another ticket.
  if (candidate !== task.candidate && landed) return task;
  const finished = { ...task, reason: landed ? REASONS.landed : reason, files };
  writeTask(finished);
  return finished;
}

/** Whether the work after a refused task answers its refusal. */
function isRepaired(objects: CommitReader, task: Task, commits: readonly Commit[]): boolean {
  const own = commits.filter((one) => one.task === task);
  const later = commits.slice(commits.indexOf(own.at(-1)!) + 1);
  const isRebased = own.some(({ keys }) => !task.keys.includes(keys[0]!));
  if (isMergeRefusal(task.reason!) && (isRebased || later.some(({ isMerge }) => isMerge))) {
    return true;
  }
  const pathsOf = (some: readonly Commit[]): string[] =>
    some.flatMap(({ oid, isMerge }) => isMerge ? [] : orElse([], () => changedPaths(objects, oid)))
      .map((path) => pathText(path));
  const refused = new Set(task.files?.length ? task.files : pathsOf(own));
  return pathsOf(later).some((path) => refused.has(path));
}

function objectionTo(
  { context, session, command, warn }: Admission,
  request: SubmitRequest,
  tasks: readonly Task[],
  commits: readonly Commit[],
): AgentqError | null {
  const clone = context.repository();
  const work = tasks.map((task) => ({
    ticket: task.ticket,
    reason: task.reason!,
    commits: changesOf(task, commits),
  }));
  const lines = describeWork(clone.objects, work);
  if (command === "try") {
    warn(`submit will ask about the earlier work in these commits: ${lines.join("; ")}`);
    return null;
  }
  const queue = session?.queue ?? {};
  const includes = [...request.includes ?? [], ...work.map(({ commits }) => commits.at(-1)!)];
  const include = submitCommand(context, queue, { ...request, includes });
  const head = clone.head().oid!;
  const setAside = [
    commandFor(
      context,
      queue,
      `sync ${flagFor("--set-aside", work.flatMap((one) => one.commits))}`,
    ),
    submitCommand(context, queue, { ...request, candidate: head }),
  ].join(" && ");
  const checkout = head === request.candidate ? null : request.candidate;
  return new AgentqError(
    "earlier-work",
    ["nothing was queued, because earlier work would land with this change:", ...lines].join(
      "\n  ",
    ),
    { hint: wayOut({ setAside, include, checkout }), details: { work, setAside, include } },
  );
}

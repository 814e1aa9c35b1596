/** Gathers the facts for foreign.ts. Most submits end with the inventory, and ask the origin nothing. */
import { isAgentqError } from "../../../../errors.ts";
import { commitsBetween } from "../../../../git/history/history.ts";
import type { Oid } from "../../../../git/types.ts";
import { once } from "../../../../platform/on-demand.ts";
import { readCommits } from "../../../clone/inventory/commits.ts";
import { readDeclared } from "../../../clone/inventory/declared.ts";
import type { Commit } from "../../../clone/inventory/inventory.ts";
import type { SubmitRequest } from "../../../clone/outbox/request.ts";
import { holds, isMerge, newestOf, unlandedCommits } from "../../../clone/tasks/holdings.ts";
import { isForBranchOf, isInQueue, type Task } from "../../../clone/tasks/task.ts";
import { parentsOf } from "../../../integrate/provenance/commits.ts";
import { branchConfigAt } from "../../../settings/branch-config.ts";
import { branchSettingAt } from "../../../settings/named-branch.ts";
import { viewOf } from "../../call/inventory.ts";
import { type LandingSession, reaches } from "../../call/session.ts";
import { upstreamOf } from "../../call/upstream.ts";
import {
  addsOwn,
  areNamed,
  type Foreign,
  fromElsewhere,
  ofSharedBranches,
  type Question,
  stillOpen,
} from "./foreign.ts";
import { branchedFrom, branchesWith, otherBranches, sharedAmong } from "./other-branches.ts";
import { surveyOf } from "./own-work.ts";
import { MAX_SET_ASIDE } from "./set-aside.ts";
import type { Admission } from "./types.ts";

/** What has been answered before. */
export interface Answered {
  /** The last commits of the tickets that the candidate is stacked on. */
  readonly below: readonly { readonly commit: Oid }[];
  /** The request with the tickets below it, and with what its task has included before. */
  readonly stacked: SubmitRequest;
  /** The task has had a ticket, so it lands by the method of any first settings that it brings. */
  readonly isRepair?: boolean;
}

interface Search extends Answered {
  readonly admission: Admission;
  readonly session: LandingSession;
  readonly request: SubmitRequest;
  /** Those of the queue. */
  readonly tasks: readonly Task[];
  read(commits: readonly Oid[]): Commit[];
  /** Asks the origin, once, which commits its branch lacks. */
  survey(): ReturnType<typeof surveyOf>;
}

/** Null if there is nothing to ask. */
export async function findForeign(
  admission: Admission,
  request: SubmitRequest,
  answered: Answered,
): Promise<Question | null> {
  const { context, session, place } = admission;
  if (!session?.snapshot.tip) return null;
  const view = viewOf(context, session.queue.defaultBranch?.branch);
  const scope = {
    branch: place.branch,
    tasks: view.tasks.filter((task) => isForBranchOf(task, place)),
    isOfHead: request.candidate === view.clone.head().oid,
  };
  const search: Search = {
    ...answered,
    admission,
    session,
    request,
    tasks: scope.tasks.filter((task) => isInQueue(task, place)),
    read: (commits) => readCommits(view, scope, commits),
    survey: once(() => surveyOf(context, session, request.candidate, {})),
  };
  const shared = await findOfSharedBranches(search).catch((error) =>
    // A shallow clone cannot tell, and the lander reports the other two.
    isAgentqError(error, "object-missing", "unrelated-histories", "pins-invalid")
      ? null
      : Promise.reject(error)
  );
  return shared ?? await findFromElsewhere(search);
}

async function findOfSharedBranches(search: Search): Promise<Question | null> {
  const { admission, session, request } = search;
  const { context } = admission;
  const { candidate } = request;
  const clone = context.repository();
  if (request.merge || request.flatten) return null;
  const upstream = upstreamOf(admission);
  const suspects = upstream === null
    ? otherBranches(admission)
    : branchesWith(admission, commitsBetween(clone.objects, upstream, candidate));
  if (suspects.length === 0) return null;

  const { objects, provenance } = await search.survey();
  const isBranchChosen = context.branch !== null || request.pr !== undefined;
  const { config, bringsSettings } = await objects.withLazyFetch(() => {
    const { tip } = session.snapshot;
    // On a branch without settings, a commit may bring the first ones.
    const bringsSettings = (!isBranchChosen || search.isRepair === true) &&
      branchSettingAt(objects, tip!) === null;
    return { config: branchConfigAt(objects, bringsSettings ? candidate : tip), bringsSettings };
  }, context.signal);
  if (config.method === "merge") return null;

  // The tickets below have answered for their own commits.
  const below = [...search.below, ...request.after ?? []];
  const usual = session.queue.defaultBranch!;
  const added = search.read(
    provenance.commits.flatMap(({ oid, kind }) => kind === "new" ? oid : []),
  )
    .filter((one) =>
      !(usual.head !== usual.branch && one.isCleanMerge) &&
      !below.some(({ commit }) => holds(clone, commit, one.oid))
    );
  const ids = added.map(({ oid }) => oid);
  const shared = await sharedAmong(admission, request, branchesWith(admission, ids));
  const namesOf = (some: typeof shared): string[] => [...new Set(some.map(({ name }) => name))];
  const commits = ofSharedBranches(
    added,
    (oid) => namesOf(shared.filter(({ tip }) => holds(clone, tip, oid))),
  );
  if (commits.length === 0) return null;

  const theirs = commits.map(({ commit }) => commit);
  const isTheirs = (oid: Oid | undefined): boolean => theirs.some((one) => one.oid === oid);
  let fork: Oid | undefined = candidate;
  while (fork && !isTheirs(fork) && (ids.includes(fork) || isMerge(clone, fork))) {
    fork = parentsOf(clone.objects, fork)[0];
  }
  const { tracked } = readDeclared(clone, context.remote);
  const shape = { tracked, originHead: usual.head, standsOnThem: isTheirs(fork) };
  return {
    about: "shared-branch",
    commits,
    areNamed: !bringsSettings && areNamed(added, theirs, namesOf(shared), shape),
    hasOwn: addsOwn(added, theirs),
    branches: namesOf(shared),
    lasting: namesOf(shared.filter(({ isLasting }) => isLasting)),
    bases: branchedFrom(admission, candidate, new Set(ids), isBranchChosen ? [] : shared),
    method: bringsSettings ? undefined : config.method,
  };
}

async function findFromElsewhere(search: Search): Promise<Question | null> {
  const { admission, request, stacked, tasks } = search;
  const clone = admission.context.repository();
  if (request.pr !== undefined) return null;
  const unlanded = unlandedCommits(clone, tasks, request.candidate, upstreamOf(admission));
  const foreign = fromElsewhere(search.read(unlanded));
  if (foreign.length === 0) return null;

  const answered = [
    ...request.includes ?? [],
    ...stacked.includes ?? [],
    ...stacked.after?.map(({ commit }) => commit) ?? [],
    ...tasks.flatMap(({ tickets }) =>
      tickets.flatMap((one) => one.ticket === null ? [] : one.candidate)
    ),
    ...request.merge ? unlanded.flatMap((oid) => parentsOf(clone.objects, oid).slice(1)) : [],
    // These flags answer the question about the origin's other branches.
    ...request.merge || request.flatten
      ? branchesWith(admission, foreign.map(({ commit }) => commit.oid)).map(({ tip }) => tip)
      : [],
  ];
  const open = stillOpen(foreign, (oid) => answered.some((one) => holds(clone, one, oid)));
  if (open.length === 0) return null;
  let confirmed = await unlandedAmong(search, open.map(({ commit }) => commit.oid));
  if (confirmed.length > 0 && (request.merge || request.flatten)) {
    for (const tip of await tipsOfSources(search, open)) {
      confirmed = await notReachedFrom(search, tip, confirmed);
    }
  }
  const commits = open.filter(({ commit }) => confirmed.includes(commit.oid));
  if (commits.length === 0) return null;
  const onNoBranch = { branches: [], lasting: [], bases: [] };
  return { about: "elsewhere", commits, areNamed: false, hasOwn: true, ...onNoBranch };
}

/** The origin's tips of the branches that the commits were submitted to or begun on. A single-branch clone has no copies. */
async function tipsOfSources(
  { admission: { context, place }, session }: Search,
  commits: readonly Foreign[],
): Promise<Oid[]> {
  const { line } = readDeclared(context.repository(), context.remote);
  const submittedTo = commits.flatMap(({ commit: { original: { source } } }) =>
    source.is === "submitted" ? source.branch ?? session.queue.defaultBranch!.branch : []
  );
  const wanted = [...new Set([line, ...submittedTo])]
    .filter((branch) => branch !== null && branch !== place.branch)
    .map((branch) => `refs/heads/${branch}`);
  if (wanted.length === 0) return [];
  const { refs } = await session.origin.refs(wanted, context.signal);
  return wanted.flatMap((ref) => refs.get(ref) ?? []);
}

/** The clone's copy of the branch may be old, missing or cut off, so the origin has the last word. */
async function unlandedAmong(search: Search, commits: readonly Oid[]): Promise<Oid[]> {
  const { admission: { context }, session, survey } = search;
  const clone = context.repository();
  try {
    const { provenance } = await survey();
    const added = new Set(provenance.commits.flatMap(({ oid, kind }) => kind === "new" ? oid : []));
    commits = commits.filter((oid) => added.has(oid));
    if (clone.shallow.size === 0) return [...commits];
  } catch (error) {
    if (!isAgentqError(error, "object-missing", "unrelated-histories")) throw error;
  }
  return await notReachedFrom(search, session.snapshot.tip!, commits);
}

/** Asks the origin which of the commits are not in the history of `tip`. */
async function notReachedFrom(
  { admission: { context }, session }: Search,
  tip: Oid,
  commits: readonly Oid[],
): Promise<Oid[]> {
  const clone = context.repository();
  const pending = new Set(newestOf(clone, commits));
  let [left, asked] = [[...commits], 0];
  for (const oid of pending) {
    if (!left.includes(oid) || ++asked > MAX_SET_ASIDE + 1) continue;
    // An origin that lacks the commit, as the upstream of a fork may, has not landed it.
    const isLanded = await reaches(context, session.origin, tip, oid)
      .catch((error) => isAgentqError(error, "object-missing") ? false : Promise.reject(error));
    if (isLanded) {
      left = left.filter((one) => !holds(clone, oid, one));
    } else for (const parent of parentsOf(clone.objects, oid)) pending.add(parent);
  }
  return left;
}

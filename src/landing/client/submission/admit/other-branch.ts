/**
 * Asks before the commits of another published branch are squashed or rebased. History would not show that they were
 * merged, so the next merge between the two branches would apply them again, and bring back what was deleted since.
 */
import { spell } from "../../../../advice/spell.ts";
import { AgentqError, isAgentqError } from "../../../../errors.ts";
import { commitInfo, commitsBetween } from "../../../../git/history/history.ts";
import { readReflog } from "../../../../git/refs/reflog.ts";
import type { Oid } from "../../../../git/types.ts";
import { addsNothing } from "../../../integrate/provenance/commits.ts";
import { branchSettingAt } from "../../../settings/named-branch.ts";
import { wasCreatedByPush } from "../../call/foreign-branch.ts";
import { type BranchConfig, branchConfigAt } from "../../../settings/branch-config.ts";
import { isEnabled } from "../../../settings/requires.ts";
import { submitFlags, type SubmitRequest } from "../../../clone/outbox/request.ts";
import { leadsTo } from "../../../queue/objects/same-origin.ts";
import { orElse } from "../../../clone/tasks/holdings.ts";
import { contains, upstreamOf } from "./clone-view.ts";
import { surveyOf } from "./own-work.ts";
import type { Admission } from "./types.ts";

/** A branch of the origin, as the clone last fetched it. */
export interface Branch {
  readonly name: string;
  readonly ref: string;
  readonly tip: Oid;
}

/** The last commits of the tickets that the candidate is stacked on. */
type Below = readonly { readonly commit: Oid }[];

/** A branch whose tip is this many seconds older than a commit cannot have it, even if clocks differ. */
const CLOCK_SKEW = 24 * 3600;

/** The question, or null if there is none. @throws `usage`, `config-invalid` */
export async function askAboutOtherBranch(
  admission: Admission,
  request: SubmitRequest,
  tasksBelow: Below = [],
): Promise<AgentqError | null> {
  const { context, session, command } = admission;
  if (request.merge && request.flatten) {
    throw new AgentqError("usage", "--merge cannot be combined with --flatten");
  }
  if (!session?.snapshot.tip || command === "try" || request.flatten) return null;
  try {
    const upstream = upstreamOf(admission);
    const { objects } = context.repository();
    // Most submits end here, without a request to the origin.
    const isOwn = upstream !== null &&
      branchesWith(admission, commitsBetween(objects, upstream, request.candidate)).length === 0;
    return isOwn && !request.merge
      ? null
      : await examine(admission, request, [...tasksBelow, ...request.after ?? []]);
  } catch (error) {
    // A shallow clone cannot tell, and the lander reports the other two.
    if (isAgentqError(error, "object-missing", "unrelated-histories", "pins-invalid")) return null;
    throw error;
  }
}

async function examine(
  admission: Admission,
  request: SubmitRequest,
  below: Below,
): Promise<AgentqError | null> {
  const { context } = admission;
  const session = admission.session!;
  if (!request.merge && otherBranches(admission).length === 0) return null;
  const { objects, provenance } = await surveyOf(context, session, request.candidate, {});
  const isBranchChosen = context.branch !== null || request.pr !== undefined;
  const { config, isOwn } = await objects.withLazyFetch(() => {
    const { tip } = session.snapshot;
    // A commit that brings the first settings does not come from a script that predates the question.
    const isOwn = !isBranchChosen && branchSettingAt(objects, tip!) === null;
    return { config: branchConfigAt(objects, isOwn ? request.candidate : tip), isOwn };
  }, context.signal);
  if (config.method === "merge") return null;
  const isAsked = isEnabled(config, "squashQuestion");
  if (request.merge && !isAsked && !isOwn) {
    throw new AgentqError("config-invalid", "--merge needs newer settings than the branch has", {
      hint: `Older landers would ignore it. To see how to upgrade, run ${
        spell("init", { upgrade: true })
      }`,
    });
  }
  if (request.merge || !isAsked) return null;
  // The tickets below have answered for their own commits.
  const usual = session.queue.defaultBranch!;
  const added = provenance.commits.filter(({ oid, kind }) =>
    kind === "new" && !(usual.head !== usual.branch && addsNothing(objects, oid)) &&
    !below.some(({ commit }) => contains(context, commit, oid))
  ).map(({ oid }) => oid);
  const branches = branchesWith(admission, added);
  const shared = await sharedAmong(admission, request, branches);
  if (shared.length === 0) return null;
  const choices = isBranchChosen ? [] : branches.filter(({ name }) => shared.includes(name));
  const bases = branchedFrom(admission, request.candidate, new Set(added), choices);
  return isOwn
    ? questionAboutMerge(admission, request, shared, bases)
    : question(admission, request, config, shared, bases);
}

/**
 * The names of the branches that the candidate's first parents reach soonest. A branch does not count if it has the
 * candidate already, or would get commits of the target with it.
 * @param added the commits that the target lacks
 */
function branchedFrom(
  { context }: Admission,
  candidate: Oid,
  added: ReadonlySet<Oid>,
  branches: readonly Branch[],
): string[] {
  const { objects } = context.repository();
  const forks = branches.flatMap(({ name, tip }) => {
    const own = new Set(orElse([], () => commitsBetween(objects, tip, candidate)));
    if (own.size === 0 || [...own].some((oid) => !added.has(oid))) return [];
    let fork: Oid | undefined = candidate;
    while (fork && own.has(fork)) fork = commitInfo(objects, fork).parents[0];
    return fork && added.has(fork) ? [{ name, distance: own.size }] : [];
  });
  const least = Math.min(...forks.map(({ distance }) => distance));
  return [...new Set(forks.filter(({ distance }) => distance === least).map(({ name }) => name))];
}

/** Leaves out the staging branches of hosted checks. */
function otherBranches({ context, place }: Admission): Branch[] {
  const clone = context.repository();
  const remotes = clone.config.subsections("remote")
    .filter((remote) => remote === context.remote || leadsTo(clone, remote, place.url));
  return remotes.flatMap((remote) => {
    const prefix = `refs/remotes/${remote}/`;
    return clone.refs.list(prefix).map(({ name: ref, oid }) => ({
      name: ref.slice(prefix.length),
      ref,
      tip: oid,
    }));
  }).filter(({ name }) => name !== "HEAD" && name !== place.branch && !name.startsWith("agentq/"));
}

/** The other branches that have any of these commits. */
export function branchesWith(admission: Admission, commits: readonly Oid[]): Branch[] {
  const { context } = admission;
  const info = (oid: Oid) => commitInfo(context.repository().objects, oid);
  const all = new Set(commits);
  const oldest = commits.filter((oid) => !info(oid).parents.some((parent) => all.has(parent)));
  return otherBranches(admission).filter(({ tip }) =>
    oldest.some((oid) =>
      info(tip).time > info(oid).time - CLOCK_SKEW && contains(context, tip, oid)
    )
  );
}

/**
 * The names of the branches that go on after this ticket: the default one, those with a queue, and those that other
 * clones push to. A feature branch of this clone, or of a pull request, is meant to be squashed.
 */
async function sharedAmong(
  { context, session }: Admission,
  { pr }: SubmitRequest,
  branches: readonly Branch[],
): Promise<string[]> {
  if (branches.length === 0) return [];
  const headOf = ({ name }: Branch): string => `refs/heads/${name}`;
  const queueOf = ({ name }: Branch): string => `${context.namespace}/${name}/queue`;
  const wanted = ["HEAD", ...branches.map(headOf), ...branches.map(queueOf)];
  const usual = session!.queue.defaultBranch!;
  const { refs } = await session!.origin.refs(wanted, context.signal);
  function isPushedOnlyFromHere({ ref }: Branch): boolean {
    const log = readReflog(context.repository(), ref);
    return wasCreatedByPush(log) && log.every(({ message }) => message === "update by push");
  }
  const shared = branches.filter((branch) => {
    if (!refs.has(headOf(branch))) return false;
    if ([usual.branch, usual.head].includes(branch.name) || refs.has(queueOf(branch))) {
      return true;
    }
    return pr === undefined && !isPushedOnlyFromHere(branch);
  });
  return [...new Set(shared.map(({ name }) => name))];
}

const MAX_NAMED = 3;

const listed = (branches: readonly string[]): string =>
  branches.slice(0, MAX_NAMED).join(", ") + (branches.length > MAX_NAMED ? " and others" : "");

/** A branch without settings squashes nothing, so the only question is whether it is the right one. */
function questionAboutMerge(
  { context, place }: Admission,
  request: SubmitRequest,
  branches: readonly string[],
  bases: readonly string[],
): AgentqError {
  const again = submitFlags(request, context.repository().head().oid);
  const command = spell("submit", again, { merge: true });
  const submitTo = (branch: string): string => spell("submit", again, { branch });
  const hint = [
    ...bases.slice(0, MAX_NAMED).map((base) =>
      `If your change is for ${base}, land it there: ${submitTo(base)}`
    ),
    `Only if the user wants those commits on ${place.branch}, run: ${command}`,
  ];
  return new AgentqError(
    "other-branch",
    `nothing was queued, because this would take commits of ${listed(branches)} to ${place.branch}`,
    {
      hint: hint.join("\n"),
      details: {
        branches,
        command,
        ...(bases.length === 1 && { branchCommand: submitTo(bases[0]!) }),
      },
    },
  );
}

function question(
  { context, place }: Admission,
  request: SubmitRequest,
  { method }: BranchConfig,
  branches: readonly string[],
  bases: readonly string[],
): AgentqError {
  const again = submitFlags(request, context.repository().head().oid);
  const command = spell("submit", again, { merge: true });
  const flattenCommand = spell("submit", again, { flatten: true });
  const submitTo = (branch: string): string => spell("submit", again, { branch });
  const names = listed(branches);
  return new AgentqError(
    "other-branch",
    `nothing was queued, because this would ${method} commits of ${names} onto ${place.branch}. ` +
      "A later merge of the branches could then bring deleted files back.",
    {
      hint: [
        ...bases.slice(0, MAX_NAMED).map((base) =>
          `If your change is for ${base}, land it there: ${submitTo(base)}`
        ),
        `If those commits belong on ${place.branch}, land them as a merge: ${command}`,
        `If the branches will never be merged again, ${method} them: ${flattenCommand}`,
      ].join("\n"),
      details: {
        branches,
        command,
        flattenCommand,
        ...(bases.length === 1 && { branchCommand: submitTo(bases[0]!) }),
      },
    },
  );
}

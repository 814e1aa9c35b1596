/**
 * Finds a call's default branch, which `branch` in `agentq.json` may name. Each of its listings of refs carries the
 * answer beside the origin's HEAD, and the settings are read only for the first.
 *
 * next-copy.ts says what to read. The refs that it is likely to need come with that first listing.
 */
import { join } from "node:path";
import { spell } from "../../../advice/spell.ts";
import { AgentqError, orElse } from "../../../errors.ts";
import { isRefName } from "../../../git/refs/ref-name.ts";
import { redactUrl } from "../../../git/transport/remote.ts";
import type { Oid, Origin, RefSnapshot } from "../../../git/types.ts";
import type { Input } from "../../../platform/fs/inputs.ts";
import {
  lastNamedBranch,
  lastSeenHead,
  MAX_SEARCHED_BRANCHES,
  saveAnswer,
  type SavedAnswer,
  savedAnswer,
  savedAnswersPath,
  trackedSetting,
  worktreeSetting,
} from "../../clone/working-copy/last-seen-default.ts";
import {
  type DefaultBranch,
  defaultBranchIn,
  type Listing,
} from "../../queue/chain/default-branch.ts";
import { queuedBranches } from "../../queue/chain/names.ts";
import { CONFIG_FILE } from "../../settings/branch-config.ts";
import type { Decision } from "../../settings/default-branch.ts";
import type { BranchSetting } from "../../settings/named-branch.ts";
import type { Context } from "./context.ts";
import { type Copy, nextCopy, type Search } from "./next-copy.ts";
import { fetchSetting, settingAtHand } from "./tip-setting.ts";

const HEADS = "refs/heads/";

/** Its `refs` throws `branch-unknown` or `usage` if the call needs the default branch, and the settings give none. */
export function withDefaultBranch(context: Context, origin: Origin): Origin {
  const listed = new Set<string>();
  let found: Decision | null = null;
  let pending: Promise<unknown> | null = null;

  async function refs(
    ...[prefixes, signal, onListed]: Parameters<Origin["refs"]>
  ): Promise<Listing> {
    while (pending) await pending;
    let listing: RefSnapshot;
    if (found) listing = await origin.refs(prefixes, signal);
    else {
      const search = findDefault(context, origin, prefixes, listed, signal, onListed);
      pending = search.catch(() => {}).finally(() => pending = null);
      ({ listing, found } = await search);
    }
    if (found.problem && context.branch === null) throw errorOf(found);
    // The origin's HEAD may be renamed during the call.
    const renamed = found.namedBy === null && defaultBranchIn(listing);
    return { ...listing, defaultBranch: { ...found, ...renamed } };
  }

  function inputs(prefixes: readonly string[]): Input[] | null {
    const ofRefs = origin.inputs!([...new Set([...prefixes, ...listed])]);
    const clone = context.repositoryOrNull();
    if (ofRefs === null || clone === null) return ofRefs && [...ofRefs];
    const own: Input[] = [["text", savedAnswersPath(clone)]];
    if (clone.workTree) own.push(["text", join(clone.workTree, CONFIG_FILE)]);
    return [...ofRefs, ...own];
  }
  return { ...origin, refs, ...(origin.inputs && { inputs }) };
}

/** @param listed receives the prefixes on which the answer depends */
async function findDefault(
  context: Context,
  origin: Origin,
  asked: readonly string[],
  listed: Set<string>,
  signal: AbortSignal | undefined,
  onListed: ((listing: RefSnapshot) => void) | undefined,
): Promise<{ listing: RefSnapshot; found: Decision }> {
  const seen = lastSeen(context);
  const queues = `${context.namespace}/`;
  const tips = new Map<string, Oid>();
  const isListed = (name: string): boolean => [...listed].some((one) => name.startsWith(one));
  async function list(prefixes: readonly string[]): Promise<RefSnapshot> {
    const listing = await origin.refs(prefixes, signal);
    for (const prefix of prefixes) listed.add(prefix);
    for (const [name, oid] of listing.refs) tips.set(name, oid);
    return listing;
  }
  listed.clear();
  const likely = [...seen.branches.map((name) => HEADS + name), ...seen.searches ? [queues] : []];
  const first = await list([...new Set([...asked, ...likely])]);
  const { head } = defaultBranchIn(first);
  const listing = {
    ...first,
    refs: new Map([...first.refs].filter(([name]) => asked.some((one) => name.startsWith(one)))),
  };

  // A call for another branch needs the answer only for its hints, unless it could land there without settings.
  const isNeeded = context.branch === null || context.branch === head ||
    context.needsTip !== undefined && seen.worktree === null;
  const target = context.branch ?? seen.named ?? head;
  /** Reads a branch's settings. Unless they must be current, it prefers an older copy to a request. */
  async function read(name: string, mustBeCurrent: boolean): Promise<Copy> {
    const tip = tips.get(HEADS + name);
    if (tip === undefined && isListed(HEADS + name)) return { setting: "missing" };
    const saved = seen.saved?.copies.find((copy) => copy.name === name);
    let setting = tip && saved?.tip === tip ? saved.setting : settingAtHand(context, origin, tip);
    const older = seen.settingOf(name);
    if (tip && setting === undefined && (mustBeCurrent || older === undefined && isNeeded)) {
      if (name === target && !origin.objects()) onListed?.(listing);
      onListed = undefined;
      setting = await fetchSetting(context, origin, tip, name === target, signal);
    }
    return setting === undefined ? { setting: older ?? null } : { setting, tip };
  }

  let trusts: Search["trusts"] = context.branch === null ? "plausible" : "all";
  if (isNeeded && context.needsTip !== undefined) trusts = "none";
  let candidates: string[] | undefined = isNeeded ? undefined : seen.branches;
  const copies = new Map<string, Copy>();
  for (;;) {
    const step = nextCopy({ head, copies, candidates, worktree: seen.worktree, trusts });
    if ("found" in step) {
      if (isNeeded) remember(context, step.found, seen.saved, copies);
      return { listing, found: step.found };
    }
    if ("unlisted" in step) {
      if (!isListed(queues)) await list([queues]);
      const queued = queuedBranches(context.namespace, tips.keys());
      candidates = queued.length > 0 ? queued : trackedThatName(context);
      continue;
    }
    const { read: names, mustBeCurrent } = step;
    const unlisted = names.filter((name) =>
      !isListed(HEADS + name) &&
      (mustBeCurrent || origin.objects() || isNeeded && seen.settingOf(name) === undefined)
    );
    if (unlisted.length > 0) await list(unlisted.map((name) => HEADS + name));
    for (const name of names) {
      copies.set(name, { ...await read(name, mustBeCurrent), wasAsked: mustBeCurrent });
    }
  }
}

interface LastSeen {
  readonly saved: SavedAnswer | null;
  readonly named: string | null;
  readonly worktree: BranchSetting;
  /** The branches that are likely to decide. */
  readonly branches: string[];
  /** Whether the origin's queues are likely to decide. */
  readonly searches: boolean;
  settingOf(branch: string): BranchSetting | undefined;
}

const NOTHING_SEEN: LastSeen = {
  saved: null,
  named: null,
  worktree: null,
  branches: ["main"],
  searches: true,
  settingOf: () => undefined,
};

function lastSeen(context: Context): LastSeen {
  const clone = context.repositoryOrNull();
  if (clone === null) return NOTHING_SEEN;
  const remote = redactUrl(context.remote);
  // A damaged clone must not make the queue unreadable.
  return orElse(NOTHING_SEEN, () => {
    const saved = savedAnswer(clone, remote);
    const named = lastNamedBranch(clone, remote);
    const worktree = worktreeSetting(clone);
    const settingOf = (name: string): BranchSetting | undefined => {
      const copy = saved?.copies.find((one) => one.name === name);
      const setting = copy ? copy.setting : trackedSetting(clone, remote, name);
      // A clone of one commit or branch has only its own copy.
      return setting === undefined && worktree?.branch === null ? worktree : setting;
    };
    const head = lastSeenHead(clone, remote) ?? "main";
    const copied = saved?.copies.map(({ name }) => name) ?? [];
    const branches = [...new Set([head, ...named ? [named] : [], ...copied])];
    return { saved, named, worktree, branches, searches: !settingOf(head), settingOf };
  });
}

/** Settings that were pushed directly have no queue before their first ticket. */
function trackedThatName(context: Context): string[] {
  const clone = context.repositoryOrNull();
  const prefix = `refs/remotes/${context.remote}/`;
  if (clone === null || !isRefName(`${prefix}HEAD`)) return [];
  const names = clone.refs.list(prefix).map(({ name }) => name.slice(prefix.length));
  if (names.length > MAX_SEARCHED_BRANCHES) return [];
  return names.filter((name) => trackedSetting(clone, context.remote, name)?.branch === name);
}

function remember(
  context: Context,
  { branch, head, namedBy, problem }: Decision,
  saved: SavedAnswer | null,
  read: ReadonlyMap<string, Copy>,
): void {
  const clone = context.repositoryOrNull();
  if (clone === null || problem || namedBy === "worktree") return;
  const current = [...read].flatMap(([name, { tip, setting }]) =>
    tip && setting !== "missing" ? [{ name, tip, setting }] : []
  );
  const kept = saved?.copies.filter(({ name }) => !read.get(name)?.tip) ?? [];
  const copies = [...kept, ...current].sort((a, b) => a.name < b.name ? -1 : 1);
  const headHasSettings = current.some(({ name, setting }) => name === head && setting);
  const isPlain = namedBy === null && (headHasSettings || current.length < 2 && !saved);
  const answer = isPlain ? null : { named: namedBy === null ? null : branch, copies };
  saveAnswer(clone, redactUrl(context.remote), answer);
}

/** Completes "dev is the default branch, because". */
export function reasonFor({ namedBy }: DefaultBranch): string {
  if (namedBy === null) return "the origin's HEAD points to it";
  return `${CONFIG_FILE} ${
    namedBy === "worktree" ? "in this worktree" : `on ${namedBy.branch}`
  } names it`;
}

function errorOf(found: Decision): AgentqError {
  const { branch, head, namedBy, problem } = found;
  if (problem?.is === "disagreement") {
    const { branches } = problem;
    const hint = [
      `Ask the user where the team works. To go on meanwhile, name that branch with --branch.`,
      `To settle it, land the same "branch" in ${CONFIG_FILE} on ${branches.join(" and on ")}.`,
    ].join("\n");
    const message = `the settings of ${branches.join(" and ")} disagree about the default branch`;
    return new AgentqError("usage", message, { hint, details: { branches } });
  }
  const create = spell("submit", { branch, createBranch: true });
  const owner = namedBy !== null && namedBy !== "worktree" ? namedBy.branch : head;
  const correct = namedBy === "worktree"
    ? `correct "branch" in ${CONFIG_FILE}.`
    : `correct "branch" in ${CONFIG_FILE} on ${owner}. Begin with ${
      spell("start", { branch: owner })
    }`;
  return new AgentqError(
    "branch-unknown",
    `the origin has no branch ${JSON.stringify(branch)}, but ${reasonFor(found)}`,
    {
      hint: [
        `If the name is wrong or out of date, ${correct}`,
        `Only if the user wants the branch created from this commit, run ${create}`,
      ].join("\n"),
      details: { branch },
    },
  );
}

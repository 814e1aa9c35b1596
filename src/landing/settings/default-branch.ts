/**
 * Decides, without I/O, which branch is the default one: where agents start and land if nothing names another.
 *
 *   The origin's HEAD has settings? ──yes──▶ they decide, whether or not they name a branch
 *        │ no
 *   A queue's settings name a branch? ──yes──▶ they decide
 *        │ no
 *   The worktree's settings name one? ──yes──▶ they decide, as during the set-up
 *        │ no
 *   The origin's HEAD
 *
 * A named branch may name another in turn. So a team moves on by a change that lands where it has worked so far.
 */
import type { DefaultBranch } from "../queue/chain/default-branch.ts";
import type { BranchSetting } from "./named-branch.ts";

export interface BranchFacts {
  /** The branch of the origin's HEAD. */
  readonly head: string;
  /** Each branch's settings, as far as they have been read. `missing` if the origin lacks the branch. */
  readonly settings: ReadonlyMap<string, BranchSetting | "missing">;
  /** The branches that may name one if `head` has no settings. Undefined if they have not been listed. */
  readonly candidates: readonly string[] | undefined;
  readonly worktree: BranchSetting;
}

export interface Decision extends DefaultBranch {
  /** The branches whose settings led to this answer. */
  readonly sources: readonly string[];
  /** Why no call may rely on the answer. */
  readonly problem?: { readonly is: "missing" } | {
    readonly is: "disagreement";
    readonly branches: readonly string[];
  };
}

/** The facts do not suffice. */
export type Unread = { readonly unread: readonly string[] } | { readonly unlisted: true };

export function decideDefaultBranch(facts: BranchFacts): Decision | Unread {
  const { head, settings, candidates, worktree } = facts;
  const ofHead = settings.get(head);
  if (ofHead === undefined) return { unread: [head] };
  if (ofHead !== null && ofHead !== "missing") return follow(facts, head, null);
  if (candidates === undefined) return { unlisted: true };

  const others = candidates.filter((name) => name !== head);
  const ends = others.map((name) => follow(facts, name, null));
  const unread = ends.flatMap((end) => "unread" in end ? end.unread : []);
  if (unread.length > 0) return { unread: [...new Set(unread)] };
  const named = ends.filter((end): end is Decision => "branch" in end && end.namedBy !== null);
  // A release branch keeps the setting that it was cut with, which may be out of date.
  const confirmed = named.filter(({ branch }) => namedIn(settings.get(branch)) === branch);
  const branches = [...new Set(confirmed.map(({ branch }) => branch))];
  const circular = named.find(({ problem }) => problem?.is === "disagreement");
  if (branches.length === 0 && circular) return circular;
  if (branches.length > 0) {
    const branch = branches[0]!;
    const answer = { branch, head, namedBy: { branch }, sources: [head, ...branches] };
    return branches.length > 1 ? { ...answer, problem: { is: "disagreement", branches } } : answer;
  }

  const sources = [head, ...others];
  if (!worktree?.branch || worktree.branch === head) {
    return { branch: head, head, namedBy: null, sources };
  }
  const end = follow(facts, worktree.branch, "worktree");
  return "branch" in end ? { ...end, sources: [...sources, ...end.sources] } : end;
}

const namedIn = (setting: BranchSetting | "missing" | undefined): string | null =>
  setting === "missing" ? null : setting?.branch ?? null;

/** Goes from a branch to the one that its settings name, until one names itself or none. */
function follow(
  { head, settings }: BranchFacts,
  start: string,
  namedBy: DefaultBranch["namedBy"],
): Decision | { readonly unread: readonly string[] } {
  const sources: string[] = [];
  for (let branch = start;;) {
    const setting = settings.get(branch);
    if (setting === undefined) return { unread: [branch] };
    sources.push(branch);
    const answer = { branch, head, namedBy, sources };
    if (setting === "missing") return { ...answer, problem: { is: "missing" } };
    const next = namedIn(setting);
    if (next === null) return answer;
    if (next === branch) return { ...answer, namedBy: { branch } };
    if (sources.includes(next)) {
      const branches = sources.slice(sources.indexOf(next));
      return { ...answer, branch: next, problem: { is: "disagreement", branches } };
    }
    namedBy = { branch };
    branch = next;
  }
}

/** Says, without I/O, which copies of the settings a call must read before it knows the default branch. */
import type { Oid } from "../../../git/types.ts";
import {
  type BranchFacts,
  decideDefaultBranch,
  type Decision,
} from "../../settings/default-branch.ts";
import type { BranchSetting } from "../../settings/named-branch.ts";

/** What a call has read of one branch's settings. */
export interface Copy {
  readonly setting: BranchSetting | "missing";
  /** The branch's present tip, if they come from there. */
  readonly tip?: Oid | undefined;
  /** The origin was asked, so asking again would not help. */
  readonly wasAsked?: boolean;
}

export interface Search extends Omit<BranchFacts, "settings"> {
  readonly copies: ReadonlyMap<string, Copy>;
  /** Which old copies will do: all, those that lead to settings without a problem, or none. */
  readonly trusts: "all" | "plausible" | "none";
}

export type SearchStep =
  | { readonly read: readonly string[]; readonly mustBeCurrent: boolean }
  | { readonly unlisted: true }
  | { readonly found: Decision };

export function nextCopy({ copies, trusts, ...facts }: Search): SearchStep {
  const settings = new Map([...copies].map(([name, { setting }]) => [name, setting]));
  const answer = decideDefaultBranch({ ...facts, settings });
  if ("unread" in answer) return { read: answer.unread, mustBeCurrent: false };
  if ("unlisted" in answer) return answer;
  const withSettings = answer.sources.filter((name) =>
    settings.get(name) && settings.get(name) !== "missing"
  );
  const found = { ...answer, withSettings };
  if (trusts === "all") return { found };

  const leadsNowhere = settings.get(found.branch) === null;
  const doubtful = found.sources.filter((name) => {
    const { tip, wasAsked } = copies.get(name)!;
    if (tip !== undefined || wasAsked) return false;
    return trusts === "none" || found.problem !== undefined || leadsNowhere && name !== facts.head;
  });
  return doubtful.length > 0 ? { read: doubtful, mustBeCurrent: true } : { found };
}

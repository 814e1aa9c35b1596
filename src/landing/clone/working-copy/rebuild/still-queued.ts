/** Finds the waiting tickets that would land work which `sync` sets aside. Agents cancel every ticket that is named. */
import { isAncestor } from "../../../../git/history/history.ts";
import type { Oid } from "../../../../git/types.ts";
import type { Classified } from "../../../integrate/provenance/survey.ts";
import type { WaitingTicket } from "../../../integrate/types.ts";
import type { SurveyedClone } from "../upstream.ts";

/** Of a stack, only the lowest ticket is returned. `cancel` says whether those above it can still land its work. */
export async function ticketsWithSetAside(
  { objects, provenance, waiting }: SurveyedClone,
  commits: readonly Classified[],
): Promise<WaitingTicket[]> {
  const setAside = commits.filter(({ kind }) => kind === "set-aside")
    .flatMap(({ oid, parts }) => [oid, ...parts?.dropped ?? []]);
  if (setAside.length === 0) return [];
  // Landers refuse a removed commit, which is in the tickets of colleagues too.
  const isRemoved = (commit: Oid): boolean =>
    provenance.commits.some(({ oid, kind }) => oid === commit && kind === "removed");
  const holders = (await waiting()).filter(({ candidate, restore }) =>
    objects.has(candidate) &&
    setAside.some((oid) => (restore || !isRemoved(oid)) && isAncestor(objects, oid, candidate))
  );
  return holders.filter(({ candidate }, index) =>
    !holders.slice(0, index).some((lower) => isAncestor(objects, lower.candidate, candidate))
  );
}

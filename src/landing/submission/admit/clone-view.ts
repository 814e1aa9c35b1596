/** What admission can tell from the clone alone. A shallow or partial clone may lack objects, which must not stop a submit. */
import { isAgentqError } from "../../../errors.ts";
import { isAncestor } from "../../../git/history/history.ts";
import type { Oid } from "../../../git/types.ts";
import type { Context } from "../../call/context.ts";
import { type BranchConfig, branchConfigAt } from "../../checks/branch-config.ts";
import { isEnabled } from "../../checks/requires.ts";
import { leadsTo } from "../../storage/same-origin.ts";
import type { Admission } from "./types.ts";

type View = Pick<Admission, "context" | "place" | "session">;

/** The fallback stands for a missing object or an unreadable file. */
export function orElse<T>(fallback: T, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!isAgentqError(error)) throw error;
    return fallback;
  }
}

export const contains = (context: Context, commit: Oid, ancestor: Oid): boolean =>
  orElse(false, () => isAncestor(context.repository().objects, ancestor, commit));

/** The newest commit of the origin's branch that the clone has. */
export function upstreamOf({ context, place, session }: View): Oid | null {
  const clone = context.repository();
  const tip = session?.snapshot.tip;
  if (tip && clone.objects.has(tip)) return tip;
  const trackedBy = (remote: string): Oid | null =>
    orElse(null, () => clone.refs.get(`refs/remotes/${remote}/${place.branch ?? "HEAD"}`));
  return trackedBy(context.remote) ??
    clone.config.subsections("remote").filter((name) => leadsTo(clone, name, place.url))
      .map(trackedBy).find(Boolean) ??
    null;
}

/** Whether the branch, as far as the clone has seen it, asks for the stops of 0.5. */
export function hasNewStops(view: View, candidate: Oid): boolean {
  const { objects } = view.context.repository();
  const configAt = (commit: Oid | null): BranchConfig | null =>
    commit === null ? null : orElse(null, () => branchConfigAt(objects, commit));
  const config = configAt(upstreamOf(view)) ?? configAt(candidate);
  return config !== null && isEnabled(config, "earlierWork");
}

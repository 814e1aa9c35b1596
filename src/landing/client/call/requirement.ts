/** Finds out which version the branch requires. The origin's tip decides, because a clone may not have fetched an upgrade. */
import { isAgentqError } from "../../../errors.ts";
import type { ObjectReader, Oid, Origin } from "../../../git/types.ts";
import { isReadOnly } from "../../../platform/fs/read-only.ts";
import type { Context } from "./context.ts";
import { type LandingSession, placeOfQueue } from "./session.ts";
import {
  NO_REQUIREMENT,
  requirementAt,
  UNKNOWN_REQUIREMENT,
} from "../../settings/read-requirement.ts";
import { NEWEST_WITH_STOPS, type Requirement, requiresAtLeast } from "../../settings/requires.ts";
import { orElse } from "../../clone/tasks/holdings.ts";
import { upstreamOf, type View } from "./upstream.ts";

/** The steps of one call ask about the same tip, which is fetched at most once. */
const resolved = new WeakMap<Origin, { tip: Oid; requirement: Requirement | null }>();

/**
 * @param candidate stands in for a branch of which nothing is known
 * @param willLand the call needs the tip later, so a full clone keeps what is fetched
 */
export async function resolveRequirement(
  view: View,
  candidate: Oid | null,
  willLand = false,
): Promise<Requirement> {
  const { context, session } = view;
  const { objects } = context.repository();
  const inClone = (commit: Oid | null): Requirement | null =>
    commit === null ? null : orElse(null, () => requirementAt(objects, commit));
  const upstream = upstreamOf(view);
  const seen = inClone(upstream);
  const tip = session?.snapshot.tip;
  // Later stops look up the level themselves, so such a clone saves the request.
  if (seen && (upstream === tip || requiresAtLeast(seen, NEWEST_WITH_STOPS))) return seen;
  const current = tip ? await readAtTip(context, session.origin, tip, willLand) : null;
  return current ?? seen ?? inClone(candidate) ?? (tip ? UNKNOWN_REQUIREMENT : NO_REQUIREMENT);
}

/** The same for a command that submits nothing. */
export async function requirementOf(
  context: Context,
  session: LandingSession,
): Promise<Requirement> {
  const { origin, queue, snapshot: { tip } } = session;
  const clone = context.repositoryOrNull();
  if (clone === null) {
    return tip ? await readAtTip(context, origin, tip) ?? UNKNOWN_REQUIREMENT : NO_REQUIREMENT;
  }
  const view = { context, session, place: placeOfQueue(context, queue) };
  return await resolveRequirement(view, orElse(null, () => clone.head().oid));
}

/** Null if the settings cannot be fetched. */
async function readAtTip(
  context: Context,
  origin: Origin,
  tip: Oid,
  keeps = false,
): Promise<Requirement | null> {
  const known = resolved.get(origin);
  if (known?.tip === tip) return known.requirement;
  const read = (objects: ObjectReader): Requirement => requirementAt(objects, tip);
  const [direct, clone] = [origin.objects(), context.repositoryOrNull()];
  let requirement: Requirement | null = null;
  try {
    if (direct) requirement = read(direct);
    else {
      const isFull = clone !== null && clone.shallow.size === 0 && !clone.objects.isPartial;
      if (keeps && isFull && !isReadOnly(clone.gitDir)) {
        await origin.fetch([tip], clone.objects, { signal: context.signal });
      }
      const { peek } = await import("../../../git/history/shallow-fetch.ts");
      requirement = await peek(origin, clone, read, context.signal);
    }
  } catch (error) {
    if (!isAgentqError(error) || context.signal.aborted) throw error;
  }
  resolved.set(origin, { tip, requirement });
  return requirement;
}

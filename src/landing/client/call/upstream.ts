/** Finds what a clone has seen of the origin's branch. */
import { orElse } from "../../../errors.ts";
import type { Oid } from "../../../git/types.ts";
import type { SubmitPlace } from "../../clone/outbox/matching.ts";
import { trackedDefault } from "../../clone/working-copy/last-seen-default.ts";
import { leadsTo } from "../../queue/objects/same-origin.ts";
import type { Context } from "./context.ts";
import type { LandingSession } from "./session.ts";

export interface View {
  readonly context: Context;
  readonly place: SubmitPlace;
  /** Null while the origin is unreachable. */
  readonly session: LandingSession | null;
}

/** The newest commit of the origin's branch that the clone has. */
export function upstreamOf({ context, place, session }: View): Oid | null {
  const clone = context.repository();
  const tip = session?.snapshot.tip;
  if (tip && clone.objects.has(tip)) return tip;
  const trackedBy = (remote: string): Oid | null =>
    orElse(
      null,
      () =>
        clone.refs.get(`refs/remotes/${remote}/${place.branch ?? trackedDefault(clone, remote)}`),
    );
  return trackedBy(context.remote) ??
    clone.config.subsections("remote").filter((name) => leadsTo(clone, name, place.url))
      .map(trackedBy).find(Boolean) ??
    null;
}

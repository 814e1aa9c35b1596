/** Tells the clone's own feature branch from a branch that has a life of its own, such as a release branch. */
import { orElse } from "../../../errors.ts";
import { isAncestor } from "../../../git/history/history.ts";
import { onDemand } from "../../../platform/on-demand.ts";
import { destinationOf, readMoves, wasCreatedByPush } from "../../integrate/provenance/moves.ts";
import { trackingRefOf } from "../working-copy/tracking.ts";
import type { Upstream, View } from "./inventory.ts";

/** @param name the branch that HEAD tracks, which is not the usual one */
export function readUpstream(view: View, name: string): Upstream {
  const { clone, remote } = view;
  // A single-branch clone has no such ref for a branch that it has pushed.
  const ref = trackingRefOf(clone, remote, name);
  const log = ref === null ? [] : readMoves(clone, ref);
  const tip = ref && clone.refs.get(ref);
  const usualRef = trackingRefOf(clone, remote, view.usual!);
  const usualTip = usualRef && clone.refs.get(usualRef);
  return onDemand<Upstream>({
    name: () => name,
    beganHere() {
      if (ref !== null && !wasCreatedByPush(log)) return false;
      const first = readMoves(clone, clone.head().branch!).at(-1);
      return !(first && destinationOf(first)?.endsWith(`${remote}/${name}`));
    },
    hasOthersWork() {
      if (!tip || wasCreatedByPush(log)) return false;
      const isAhead = (): boolean => !(usualTip && isAncestor(clone.objects, tip, usualTip));
      return orElse(false, isAhead, "object-missing");
    },
  });
}

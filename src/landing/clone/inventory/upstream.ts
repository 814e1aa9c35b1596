/** Tells the clone's own feature branch from a branch that has a life of its own, such as a release branch. */
import { orElse } from "../../../errors.ts";
import { commitsBetween, isAncestor } from "../../../git/history/history.ts";
import { peel } from "../../../git/objects/tag.ts";
import { storedPeels } from "../../../git/refs/refs.ts";
import type { Oid } from "../../../git/types.ts";
import { onDemand } from "../../../platform/on-demand.ts";
import { destinationOf, readMoves, wasCreatedByPush } from "../../integrate/provenance/moves.ts";
import { holds } from "../tasks/holdings.ts";
import { ticketNumbers } from "../tasks/naming.ts";
import { lastSeenHead, unlessBroken } from "../working-copy/last-seen-default.ts";
import { lastSeenTip } from "../working-copy/switch/lines.ts";
import { trackingRefOf } from "../working-copy/tracking.ts";
import type { Upstream, View } from "./inventory.ts";
import { madeIn } from "./sources.ts";

const WORD = "(?:releases?|rel|stable|maint|maintenance|support|lts|production)";
const NUMBER = String.raw`v?\d+(?:[._-](?:\d+|x))*`;
const RELEASE_NAME = new RegExp(
  `^(?:${
    [
      "releases?/.+",
      "prod",
      `${WORD}(?:[/_-]?${NUMBER})?`,
      `${NUMBER}[_-]${WORD}`,
      // A bare number is more often that of an issue.
      String.raw`v\d+|v?\d+(?:\.(?:\d+|x))+`,
    ].join("|")
  })$`,
  "i",
);
const VERSION_TAG = /\d\.\d|\/v\d+$/;

export const isReleaseName = (branch: string): boolean => RELEASE_NAME.test(branch);

/** @param name the branch that HEAD tracks, which is not the usual one */
export function readUpstream(view: View, name: string): Upstream {
  const { clone, remote } = view;
  // A single-branch clone has no such ref for a branch that it has pushed.
  const ref = trackingRefOf(clone, remote, name);
  const log = ref === null ? [] : readMoves(clone, ref);
  const tip = ref && unlessBroken(() => clone.refs.get(ref));
  const usualRef = trackingRefOf(clone, remote, view.usual!);
  const usualTip = usualRef && unlessBroken(() => clone.refs.get(usualRef));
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
    looksLikeRelease: () =>
      isReleaseName(name) || orElse(false, () => hasOwnTag(view, tip || null, usualTip || null)),
    isSettled() {
      const made = madeIn(readMoves(clone, clone.head().branch!));
      return view.tasks.some((task) =>
        view.isOfOrigin(task) && task.branch === view.usual && ticketNumbers(task).length > 0 &&
        task.commits.some((oid) => made.has(oid))
      );
    },
  });
}

/** A feature branch that began on the origin's HEAD has the tags of that branch, which are not its own. */
function hasOwnTag({ clone, remote }: View, tip: Oid | null, usualTip: Oid | null): boolean {
  if (tip === null || usualTip === null) return false;
  const own = new Set(commitsBetween(clone.objects, usualTip, tip));
  if (own.size === 0) return false;
  const peels = storedPeels(clone, "refs/tags/");
  const originHead = lastSeenHead(clone, remote);
  const published = originHead === null ? null : lastSeenTip(clone, remote, originHead);
  return clone.refs.list("refs/tags/").filter(({ name }) => VERSION_TAG.test(name))
    .map(({ oid }) => peels.get(oid) ?? peel(clone.objects, oid).oid)
    .some((oid) => own.has(oid) && !(published && holds(clone, published, oid)));
}

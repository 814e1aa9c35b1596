/** Predicts the conflicts of a landing without touching the working copy. */
import { pacer } from "../../../git/repository/pacer.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid, Origin } from "../../../git/types.ts";
import { mergeSteps } from "../../../merge/merge-commits.ts";
import { overlay } from "../../../merge/overlay.ts";
import { inTurns } from "../../../merge/steps.ts";
import { branchConfigAt } from "../../settings/branch-config.ts";
import { mergeOptionsAt } from "../../integrate/provenance/commits.ts";
import { generatorLookup } from "../../integrate/generators.ts";
import { findRewrites, withRewrites } from "../../integrate/provenance/landed.ts";
import { createWorkingObjects } from "../../queue/objects/working-objects.ts";
import type { Landings } from "../../integrate/types.ts";
import type { MergeOptions } from "../../../merge/types.ts";

export interface Preview {
  /** The conflicted paths, as byte strings. */
  readonly paths: readonly string[];
  /** True if the branch has a `regenerate` command for each of them. */
  readonly areGenerated: boolean;
}

/** Merges as a lander does, with the branch's attributes and no settings but those in `local`. */
export async function previewConflicts(
  repository: Repository,
  origin: Origin,
  { tip, candidate, landings }: { tip: Oid; candidate: Oid; landings: Landings },
  signal: AbortSignal,
  local: MergeOptions = {},
): Promise<Preview> {
  const objects = createWorkingObjects(origin, repository.objects);
  await objects.ensure([tip], signal);
  const conflictsIn = (history: typeof objects): Promise<string[]> =>
    objects.withLazyFetch(async () => {
      const options = { ...mergeOptionsAt(objects, tip), ...local };
      const steps = mergeSteps(overlay(history), tip, candidate, options);
      return (await inTurns(steps, pacer(signal))).conflicts.map(({ path }) => path);
    }, signal);
  let paths = await conflictsIn(objects);
  if (paths.length === 0) return { paths, areGenerated: false };
  // The candidate may only conflict with the squash of its own parent. Ruling that out costs round trips.
  const rewrites = await findRewrites(objects, tip, candidate, landings, signal);
  if (rewrites.size > 0) paths = await conflictsIn(withRewrites(objects, rewrites));
  const config = await objects.withLazyFetch(() => branchConfigAt(objects, tip), signal);
  return { paths, areGenerated: paths.every(generatorLookup(config)) };
}

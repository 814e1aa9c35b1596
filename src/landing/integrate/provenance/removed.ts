/** Lists what a force-push took off the branch, for the record in chain/removed.ts. */
import { isAncestor } from "../../../git/history/history.ts";
import type { Oid } from "../../../git/types.ts";
import type { Removed } from "../../queue/chain/removed.ts";
import type { Landings } from "../types.ts";
import { marksOf } from "./commits.ts";
import {
  fetchIfKept,
  type FetchingObjects,
  findRewrites,
  newCommits,
  withRewrites,
} from "./landed.ts";

/** Only the candidates of this many landings are fetched. Clones have usually moved on from older ones. */
const MAX_CANDIDATES = 256;
/** Copies are recognized for this many commits. Each needs a comparison of two trees. */
const MAX_MARKED = 4096;

/**
 * The commits that the branch had and `tip` lacks. A clone may hold the candidate of a squash instead of the squash,
 * so those candidates count too.
 * @param formerTips where the branch is known to have been
 */
export async function removedCommits(
  objects: FetchingObjects,
  { tip, formerTips, landings }: { tip: Oid; formerTips: readonly Oid[]; landings: Landings },
  signal?: AbortSignal,
): Promise<Removed> {
  const lazily = <T>(work: () => T): Promise<T> => objects.withLazyFetch(work, signal);
  await objects.ensure([tip], signal);
  const [lost, candidates] = [[...formerTips], new Set<Oid>()];
  for await (const { landed, candidate } of landings()) {
    if (candidates.size === MAX_CANDIDATES) break;
    const isKept = await fetchIfKept(objects, landed, signal);
    if (isKept && await lazily(() => isAncestor(objects, landed, tip))) break;
    lost.push(landed);
    candidates.add(candidate);
  }
  const commits = new Set<Oid>();
  for (const old of lost) {
    if (commits.has(old) || !await fetchIfKept(objects, old, signal)) continue;
    for (const oid of await lazily(() => newCommits(objects, tip, old))) commits.add(oid);
  }
  for (const candidate of candidates) {
    if (commits.has(candidate) || !await fetchIfKept(objects, candidate, signal)) continue;
    // The rewritten branch may have kept this landing under another id.
    const history = withRewrites(
      objects,
      await findRewrites(objects, tip, candidate, landings, signal),
    );
    for (const oid of await lazily(() => newCommits(history, tip, candidate))) commits.add(oid);
  }
  const marks = await lazily(() =>
    [...commits].slice(-MAX_MARKED).flatMap((oid) => marksOf(objects, oid))
  );
  return { commits, marks: new Set(marks) };
}

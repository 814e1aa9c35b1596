/**
 * The part of rule 5 that looks at single files: one goes back to exactly what it was before several landings, as when
 * a tool writes its outdated copy. Taking back one landing's change of a file is ordinary work.
 */
import { shortOid } from "../../git/objects/oid.ts";
import { shellPath } from "../../git/paths/path-quote.ts";
import type { Oid } from "../../git/types.ts";
import { isRegular } from "../entry.ts";
import type { Difference } from "../tree-paths.ts";
import { isGenerated, isLockFile } from "./exemptions.ts";
import { addedLines } from "./files.ts";
import { type Finding, findingId, type GateContext } from "./finding.ts";
import { lossesIn } from "./losses.ts";
import { isMoved } from "./merges.ts";
import type { RecordedLanding } from "./undone.ts";

/**
 * @param change what the candidate does to a file of the tip
 * @param tree what the branch would have after this landing
 * @param moves how the branch came to its tip, newest first
 * @param reverted those of them that the candidate reverts on record
 */
export function findOldCopy(
  context: GateContext,
  { path, left: current, right: proposed }: Difference,
  tree: Oid,
  moves: readonly RecordedLanding[],
  reverted: readonly RecordedLanding[],
): Finding[] {
  const { files, graph, attributes, generatorOf } = context;
  if (!isRegular(current.mode) || !isRegular(proposed.mode)) return [];
  const fileAt = (commit: Oid) => files.at(graph.tree(commit), path);
  const oldest = moves.findIndex(({ tip }) => fileAt(tip).oid === proposed.oid);
  const [last, earlier] = moves.slice(0, oldest + 1)
    .filter((move) => fileAt(move.tip).oid !== fileAt(move.landed).oid && !reverted.includes(move));
  if (last === undefined || earlier === undefined) return [];
  if (isLockFile(path) || generatorOf?.(path) || isGenerated(attributes(path))) return [];
  const between = fileAt(last.tip);
  const undone = reverted.map(({ tip, landed }) => [fileAt(tip), fileAt(landed)] as const);
  files.need([current, proposed, between, ...undone.flat()]);
  const lost = addedLines(files, proposed, current);
  for (const [before, after] of undone) {
    for (const [key, count] of addedLines(files, before, after)) {
      lost.set(key, (lost.get(key) ?? 0) - count);
    }
  }
  // A value that several landings changed in turn may well go back to its first one.
  if (![...addedLines(files, proposed, between).keys()].some((key) => (lost.get(key) ?? 0) > 0)) {
    return [];
  }
  const result = { ...proposed, path };
  const file = { base: proposed, side: current, other: proposed, result, latest: result };
  const hunks = lossesIn(files, file).losses.flatMap(({ hunk }) => hunk ?? []);
  const lines = hunks.flatMap(({ lines }) => lines).filter(({ sign }) => sign === "-");
  if (isMoved(context, graph.tree(moves[0]!.landed), tree, { path, region: null, lines })) {
    return [];
  }
  const [from, to] = [moves[oldest]!.tip, moves[0]!.landed].map(shortOid);
  return [{
    rule: 5,
    id: findingId([path, proposed.oid], []),
    paths: [path],
    summary:
      "the candidate has an old copy of this file, without the changes of several landings up to",
    hunks,
    source: () => last.landed,
    repair: `git diff --binary ${from} ${to} -- ${shellPath(path)} | git apply --3way`,
  }];
}

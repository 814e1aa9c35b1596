/** Finds the commit that brought a dropped change, for the report. */
import type { Oid } from "../../git/types.ts";
import type { File, Version } from "../entry.ts";
import { treePaths } from "../tree-paths.ts";
import type { MergeResult } from "../types.ts";
import { type DiffLine, type GateContext, keyOf } from "./finding.ts";
import { hasWords, keysOf } from "./lines.ts";

/** The search stops after this many commits, or this many versions of the file, and names the last one. */
const MAX_COMMITS = 2000;
const MAX_VERSIONS = 30;

/**
 * The commit of `side` that added or deleted the first of `lines`. Without lines, it is the last commit that
 * changed the file.
 * @param file the side's version, with the name that the candidate gives it
 */
export function blame(
  { db, graph, files }: GateContext,
  merged: MergeResult,
  side: Oid,
  file: File,
  lines: readonly DiffLine[] = [],
): Oid {
  const tree = graph.tree(side);
  const path = files.at(tree, file.path).oid === file.oid
    ? file.path
    : files.trees.differences(merged.baseTree, tree).find(({ right }) => right.oid === file.oid)
      ?.path ?? file.path;
  // A lookup that is thrown away does not keep the trees of all these commits in memory.
  const versionIn = (commit: Oid): Version => treePaths(db).at(graph.tree(commit), path);
  const oldest = files.at(merged.baseTree, path);

  /** The commits that changed the file, newest first. */
  const changes: { commit: Oid; before: Version }[] = [];
  let commit = side;
  let version = versionIn(commit);
  for (let n = 0; n < MAX_COMMITS && changes.length < MAX_VERSIONS; n++) {
    const parents = graph.get(commit).parents.map((oid) => ({ oid, version: versionIn(oid) }));
    const isSame = ({ oid, mode }: Version) => oid === version.oid && mode === version.mode;
    const parent = parents.find((one) => isSame(one.version)) ?? parents[0];
    if (!parent || isSame(oldest)) break;
    if (!isSame(parent.version)) changes.push({ commit, before: parent.version });
    ({ oid: commit, version } = parent);
  }

  const line = lines.find(({ text }) => hasWords(text)) ?? lines[0];
  if (line === undefined || changes.length < 2) return changes[0]?.commit ?? commit;
  files.need(changes.map(({ before }) => before));
  const wanted = keyOf(line);
  const count = (version: Version): number =>
    keysOf(files.text(version) ?? new Uint8Array(0)).filter((key) => key === wanted).length;
  const now = count(file);
  return (changes.find(({ before }) => count(before) !== now) ?? changes.at(-1)!).commit;
}

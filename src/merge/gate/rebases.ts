/**
 * Judges a rebase as the merge that it stands for, by the rules of merges.ts.
 *
 * A rebase may also drop, reorder and edit commits, and leave out those that have landed. So a loss of that merge counts
 * only if it is a change of the branch, if replaying one commit caused it, and if the branch still has the change.
 */
import { type CommitReader, commitsBetween } from "../../git/history/history.ts";
import type { Oid } from "../../git/types.ts";
import { mergeBases } from "../graph.ts";
import { pathText } from "../state.ts";
import { atOnce } from "../steps.ts";
import { addedLines } from "./files.ts";
import { type Finding, type GateContext, keyOf } from "./finding.ts";
import type { Loss, MergedFile } from "./losses.ts";
import { emptyReview, remerge, reviewMerge } from "./merges.ts";
import { findUndone, type Reset } from "./undone.ts";
import { createContext, type GateRequest, type GateVerdict, verdictOn } from "./verdict.ts";

/** `source`, which has one parent, was applied to `onto`. */
export interface RebaseStep {
  readonly source: Oid;
  readonly onto: Oid;
  readonly made: Oid;
}

export interface Rebase {
  /** The last commit before the rebase. */
  readonly original: Oid;
  readonly onto: Oid;
  /** The last commit after it, with its later amends. */
  readonly result: Oid;
  /** An earlier version of `original` that has landed in `onto`. What the agent changed since then is no loss. */
  readonly landed?: Oid | undefined;
  readonly steps: readonly RebaseStep[];
  /** The steps may include amends, so only those with a conflict count. */
  readonly onlyConflicts?: boolean | undefined;
}

/**
 * Checks whether the candidate lacks changes of the branch that `rebases` or `resets` dropped. It applies no other rule.
 * @throws `object-missing`
 */
export function checkRebases(
  db: CommitReader,
  request: GateRequest & { readonly onlyWarns?: boolean },
  rebases: readonly Rebase[],
  resets: readonly Reset[] = [],
): GateVerdict {
  if (request.mode === "off") return { ok: true };
  const context = createContext(db, request);
  const { graph } = context;
  const review = emptyReview();
  const latest = graph.tree(request.candidate);
  for (const { original, onto, result, steps, landed, onlyConflicts } of rebases) {
    let lost = new Set(steps.flatMap((step) => lostIn(context, step, { onlyConflicts })));
    if (lost.size === 0) continue;
    if (landed !== undefined) {
      const since = lostIn(context, { source: original, onto, made: result }, { parent: landed });
      lost = new Set(since.filter((part) => lost.has(part)));
    }
    const counts = (loss: Loss, file: MergedFile, side: Oid): boolean =>
      side === onto && partsOf(loss, file).some((part) => lost.has(part)) &&
      isOnBranch(context, latest, loss, file);
    const merged = atOnce(remerge(context, original, onto));
    const resolved = { commit: result, tree: graph.tree(result), latest, counts, noun: "rebase" };
    atOnce(reviewMerge(context, review, merged, resolved));
  }
  const findings = [...review.findings, ...lostInResets(context, request, resets)]
    .map((one) => ({ ...one, isWarning: request.onlyWarns }));
  const verdict = verdictOn(context, request, [request.candidate], findings, () => true);
  if (!verdict.ok) return verdict;
  for (const { merge, path } of review.superseded) request.onSuperseded?.(merge, pathText(path));
  return verdict;
}

/** The findings of rule 5, if a lander would let one of them pass because it cannot know of the reset. */
function lostInResets(
  context: GateContext,
  { tip, candidate }: GateRequest,
  resets: readonly Reset[],
): Finding[] {
  const { db, graph } = context;
  if (resets.length === 0) return [];
  const [fork] = mergeBases(graph, tip, candidate);
  if (fork === undefined) return [];
  const commits = commitsBetween(db, fork, candidate);
  const tree = graph.tree(candidate);
  const refusedWith = (known: readonly Reset[]): Finding[] =>
    atOnce(findUndone(context, emptyReview(), fork, tree, commits, [], known))
      .filter(({ isWarning }) => !isWarning);
  const findings = refusedWith(resets);
  if (findings.length === 0) return [];
  const byLander = new Set(refusedWith([]).map(({ id }) => id));
  return findings.every(({ id }) => byLander.has(id)) ? [] : findings;
}

/** What a replayed commit drops of its new parent. A commit that applied cleanly drops nothing. */
function lostIn(
  context: GateContext,
  { source, onto, made }: RebaseStep,
  { parent, onlyConflicts }: { parent?: Oid; onlyConflicts?: boolean | undefined },
): string[] {
  const { graph } = context;
  const base = graph.addVirtual(graph.tree(parent ?? graph.get(source).parents[0]!), []);
  const ours = graph.addVirtual(graph.tree(source), [base]);
  const theirs = graph.addVirtual(graph.tree(onto), [base]);
  const tree = graph.tree(made);
  const lost: string[][] = [];
  function counts(loss: Loss, file: MergedFile, side: Oid): boolean {
    if (side === theirs) lost.push(partsOf(loss, file));
    return false;
  }
  const merged = atOnce(remerge(context, ours, theirs));
  if (onlyConflicts && merged.clean) return [];
  const resolved = { commit: made, tree, latest: tree, counts };
  atOnce(reviewMerge({ ...context, tip: theirs }, emptyReview(), merged, resolved));
  return lost.flat();
}

const partsOf = ({ kind, hunk }: Loss, { result }: MergedFile): string[] =>
  hunk?.lines.map((line) => line.sign + keyOf(line)) ?? [`${kind} ${result.path}`];

/** Whether the tip has the lost change, unlike the candidate's `tree`. */
function isOnBranch(
  { files, graph, tip }: GateContext,
  tree: Oid,
  { kind, hunk }: Loss,
  { side, latest }: MergedFile,
): boolean {
  const current = files.follow(tree, graph.tree(tip), latest.path);
  if (hunk === null) return kind === "mode" ? current.mode === side.mode : current.oid === side.oid;
  const missing = hunk.lines.filter(({ sign }) => sign === "-");
  const [lines, differing] = missing.length > 0
    ? [missing, addedLines(files, latest, current)]
    : [hunk.lines, addedLines(files, current, latest)];
  return lines.some((line) => differing.has(keyOf(line)));
}

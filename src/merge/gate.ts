/**
 * The gate examines a candidate before it lands, and reports changes that it drops.
 *
 * ```text
 *  rule 1     markers.ts         the files that the candidate changes have no new conflict markers
 *  rules 2–4  merges.ts          each merge of the candidate keeps the edits of both sides
 *  rule 5     undone.ts          the candidate does not undo a recent landing in passing
 *  rule 6     deleted-blocks.ts  no conflict resolution deletes a large block that both sides have
 *  rule 7     submodules.ts      no submodule moves backwards
 * ```
 *
 * No rule can tell an accident from a decision. So a finding shows the exact lines, and has an id with which
 * the submitter confirms it. The verdict depends only on the commits and the request. docs/reference/gate.md
 * describes the rules and their limits.
 */
import { type Advice, reportOf } from "../advice/text.ts";
import { type CommitReader, commitsBetween } from "../git/history/history.ts";
import { attributeLookup } from "../git/paths/attributes.ts";
import { shellPath } from "../git/paths/path-quote.ts";
import type { Oid } from "../git/types.ts";
import { treeFiles } from "../git/worktree/work-tree-settings.ts";
import { dropMatcher } from "./gate/drops.ts";
import type { GeneratorLookup } from "./gate/exemptions.ts";
import { needObjects, openFiles } from "./gate/files.ts";
import type { Finding, GateContext } from "./gate/finding.ts";
import { findMarkers } from "./gate/markers.ts";
import { remerge, type Review, reviewMerge, reviewMergeCommit } from "./gate/merges.ts";
import { describeConflicts, describeFindings, findingWarnings, type Flags } from "./gate/report.ts";
import { findRewoundSubmodules } from "./gate/submodules.ts";
import { findUndone, type RecordedLanding } from "./gate/undone.ts";
import { commitGraph, isAncestor, mergeBases } from "./graph.ts";
import { mergeSteps } from "./merge-commits.ts";
import { overlay } from "./overlay.ts";
import { byteString, pathText } from "./state.ts";
import { atOnce, type Steps } from "./steps.ts";
import type { MergeOptions, MergeResult } from "./types.ts";

/** `strict` refuses every finding. `lenient` only warns about rules 4 to 7. `off` refuses only conflicts. */
export type GateMode = "strict" | "lenient" | "off";

export interface GateRequest {
  readonly tip: Oid;
  readonly candidate: Oid;
  /** Default: `strict`. */
  readonly mode?: GateMode;
  /** Also applies rules 6 and 7. Default: false. */
  readonly extended?: boolean;
  /** In rule 5, a changelog entry in the place of a landing's own does not count as its rewrite. Default: false. */
  readonly changelogUndo?: boolean;
  /** The candidate's commits that the tip lacks, if the caller has listed them already. */
  readonly brought?: readonly Oid[];
  /** The merge of the tip and the candidate, if the caller has made it already. */
  readonly merge?: MergeResult;
  /** The tree that would be published, if it is not the tree of that merge. */
  readonly tree?: Oid;
  /** Files, directories or globs in which findings are intended. `*` also matches slashes. */
  readonly drops?: readonly string[];
  /** The ids of findings that are intended. */
  readonly accepts?: readonly string[];
  /** Replaces the advice on how to resolve a conflict. */
  readonly conflictAdvice?: string | Advice | undefined;
  /** Other flags of the ticket, which the suggested command repeats. */
  readonly keptFlags?: readonly string[];
  /** A refused commit that the candidate rewrites. The candidate is judged as a merge of it and the branch. */
  readonly replaces?: Oid;
  /** The ancestor of `replaces` at which its own changes begin, if it was stacked on other work. */
  readonly replacedBase?: Oid | undefined;
  /** The queue's recent landings, newest first. Without them, each first-parent step counts as a landing. */
  readonly landings?: readonly RecordedLanding[];
  /** Names the command that regenerates a path. Such a file is treated like a lock file. */
  readonly generatorOf?: GeneratorLookup;
  readonly options?: MergeOptions;
  /** Called for each file in which a merge dropped a change, and a later commit changed the same place. */
  readonly onSuperseded?: (merge: Oid, path: string) => void;
}

export type GateVerdict = {
  readonly ok: true;
  /** The findings that the gate let through. Absent if there are none. */
  readonly warnings?: readonly string[];
} | {
  readonly ok: false;
  readonly reason: "merge refused" | "a merge on the branch was refused";
  /** Paths as text, in path order. */
  readonly files: readonly string[];
  /** `path:first-last`, 1-based. */
  readonly regions: readonly string[];
  /** What is wrong and what to do next. */
  readonly report: string;
  /** The commands that the report suggests. */
  readonly commands?: Advice["commands"];
};

/** The names of the sides in a landing's merge. The reader of a report did not make that merge. */
export const LANDING_LABELS = { ours: "branch", theirs: "candidate" } as const;

/**
 * Checks whether a candidate merges into a branch without conflicts and without dropping changes. It writes
 * nothing to `db`.
 *
 * @example
 * ```ts
 * import { checkGate, openRepository } from "agentq";
 *
 * const { objects } = openRepository(".");
 * const [tip, candidate] = process.argv.slice(2) as [string, string]; // two full commit ids
 * const verdict = checkGate(objects, { tip, candidate, mode: "lenient" });
 * console.log(verdict.ok ? verdict.warnings ?? [] : verdict.report);
 * ```
 * @throws `object-missing`, naming objects that the caller can fetch before it tries again; `unrelated-histories`
 */
export const checkGate = (db: CommitReader, request: GateRequest): GateVerdict =>
  atOnce(gateSteps(db, request));

/** {@link checkGate} in steps, between which the caller can do other work. */
export function* gateSteps(db: CommitReader, request: GateRequest): Steps<GateVerdict> {
  const { tip, candidate, mode = "strict" } = request;
  const context = createContext(db, request);
  const { graph } = context;
  const merge = request.merge ??
    (isAncestor(graph, tip, candidate)
      ? fastForward(context, tip, candidate)
      : yield* mergeSteps(context.db, tip, candidate, context.options));
  if (mode === "off") return merge.clean ? { ok: true } : refuseConflicts(merge, context, request);

  const brought = request.brought ?? commitsBetween(db, tip, candidate);
  const review: Review = {
    findings: [],
    superseded: [],
    decided: new Set(),
    repairs: new Set(),
    conflicts: new Map(),
  };
  const tree = graph.tree(candidate);
  for (const commit of mergesAmong(context, brought)) {
    yield* reviewMergeCommit(context, review, commit, tree);
  }
  if (request.replaces) yield* reviewRewrite(context, review, request, request.replaces, merge);
  const markers = yield* findMarkers(context, review, merge.baseTree, tree, brought);
  const inCandidate = new Set([...markers, ...review.findings]);
  let undone: Finding[] = [];
  if (merge.clean) {
    const published = request.tree ?? merge.tree;
    const resolved = { commit: candidate, tree: published, latest: published };
    yield* reviewMerge(context, review, merge, resolved);
    undone = yield* findUndone(context, review, tip, published, brought, request.landings);
    if (request.extended) {
      const reported = [...review.findings, ...undone].flatMap((one) =>
        one.isWarning ? [] : one.paths
      );
      const rewound = findRewoundSubmodules(context, tip, published, brought);
      undone.push(...rewound.filter(({ paths }) => !reported.includes(paths[0]!)));
    }
  }

  const all = [...markers, ...review.findings, ...undone];
  const { open, flags } = applyFlags(context, request, brought, all);
  const refused = open.filter(({ rule, isWarning }) =>
    !isWarning && (mode !== "lenient" || rule <= 3)
  );
  if (refused.length > 0) {
    const isCandidates = refused.some((one) => undone.includes(one) || inCandidate.has(one));
    const regions = refused.flatMap(({ hunks }) => hunks).flatMap(({ path, region }) =>
      region ? [`${pathText(path)}:${region.first}-${region.last}`] : []
    );
    return {
      ok: false,
      reason: isCandidates ? "a merge on the branch was refused" : "merge refused",
      files: [...new Set(refused.flatMap(({ paths }) => paths))].sort().map(pathText),
      regions: [...new Set(regions)],
      ...reportOf(describeFindings(db, refused, {
        ...flags,
        used: [...request.keptFlags ?? [], ...flags.used],
      })),
    };
  }
  if (!merge.clean) return refuseConflicts(merge, context, request);
  for (const { merge, path } of review.superseded) request.onSuperseded?.(merge, pathText(path));
  return open.length === 0 ? { ok: true } : { ok: true, warnings: findingWarnings(db, open) };
}

function createContext(
  reader: CommitReader,
  { tip, options = {}, generatorOf, extended, changelogUndo }: GateRequest,
): GateContext {
  const db = overlay(reader);
  const graph = options.graph ?? commitGraph(reader, options.shallow);
  return {
    db,
    graph,
    tip,
    generatorOf,
    extended,
    changelogUndo,
    files: openFiles(db),
    options: { labels: LANDING_LABELS, ...options, graph, gated: true },
    attributes: options.attributes ?? attributeLookup({ files: treeFiles(db, graph.tree(tip)) }).of,
  };
}

function fastForward({ graph }: GateContext, ours: Oid, theirs: Oid): MergeResult {
  const trees = { baseTree: graph.tree(ours), tree: graph.tree(theirs) };
  const nothing = { conflicts: [], stages: [], messages: [], paired: new Map() };
  return { ours, theirs, bases: [ours], clean: true, ...trees, ...nothing };
}

/** The merges among `commits`, each after its ancestors. The order does not depend on that of `commits`. */
function mergesAmong({ graph }: GateContext, commits: readonly Oid[]): Oid[] {
  const unvisited = new Set(commits);
  const merges: Oid[] = [];
  const stack = commits.toSorted().map((oid) => ({ oid, isDone: false }));
  for (let next = stack.pop(); next; next = stack.pop()) {
    const { parentOids } = graph.get(next.oid);
    if (next.isDone && parentOids.length > 1) merges.push(next.oid);
    if (!unvisited.delete(next.oid)) continue;
    const parents = parentOids.filter((oid) => unvisited.has(oid));
    stack.push({ ...next, isDone: true }, ...parents.map((oid) => ({ oid, isDone: false })));
  }
  return merges;
}

/** A rebase, squash or cherry-pick resolves the same conflicts as a merge would, but leaves no merge commit. */
function* reviewRewrite(
  context: GateContext,
  review: Review,
  { tip, candidate, replacedBase }: GateRequest,
  earlier: Oid,
  { baseTree }: MergeResult,
): Steps<void> {
  const { db, files, graph } = context;
  needObjects(db, [earlier]);
  if (isAncestor(graph, earlier, candidate) || isAncestor(graph, earlier, tip)) return;
  // The branch may have moved on since the rewrite. A stacked candidate that has merged it has two forks.
  const forks = mergeBases(graph, tip, candidate);
  const onto = forks.length > 1 ? graph.addVirtual(baseTree, forks) : forks[0];
  if (onto === undefined) return;
  const brought = commitsBetween(db, tip, earlier);
  const base = brought.find((commit) => commit === replacedBase && commit !== earlier);
  // The work below it may have been changed or given up since, which is no loss of this ticket.
  const merged = yield* remerge(
    context,
    earlier,
    base ? graph.addVirtual(graph.tree(onto), [onto, base]) : onto,
  );
  const tree = graph.tree(candidate);
  const changedIn = (after: Oid): string[] =>
    files.trees.differences(graph.tree(onto), after).map(({ path }) => path);
  const before = new Set([...changedIn(merged.tree), ...merged.conflicts.map(({ path }) => path)]);
  // A candidate that changes none of the same files is other work.
  if (merged.bases.length === 0 || !changedIn(tree).some((path) => before.has(path))) return;
  // Squashing a refused merge does not undo what it dropped. A merge that was redone needs no warning.
  const own = brought.filter((commit) => !base || !isAncestor(graph, commit, base));
  for (const commit of mergesAmong(context, own)) {
    yield* reviewMergeCommit(context, { ...review, superseded: [] }, commit, tree);
  }
  const resolved = { commit: candidate, tree, latest: tree, isRewrite: true };
  yield* reviewMerge(context, review, merged, resolved);
}

/** Removes duplicates, and the findings that `--accept` or `--drop` covers. */
function applyFlags(
  { files, graph }: GateContext,
  { tip, drops = [], accepts = [] }: GateRequest,
  brought: readonly Oid[],
  findings: readonly Finding[],
): { open: Finding[]; flags: Flags } {
  const exists = (path: string): boolean =>
    [tip, ...brought].some((commit) => files.trees.at(graph.tree(commit), path).mode !== 0);
  const word = (value: string): string => shellPath(byteString(value));
  const accepted = new Map(accepts.map((id) => [id, `--accept ${word(id)}`]));
  const dropped = drops.map((drop) => ({
    flag: `--drop=${word(drop)}`,
    matches: dropMatcher([drop], exists),
  }));
  const used = new Set<string>();
  const seen = new Set<string>();
  const open = findings.filter(({ id, paths, needsAccept }) => {
    if (seen.has(id)) return false;
    seen.add(id);
    const covering = accepted.has(id)
      ? [accepted.get(id)]
      : paths.map((path) => dropped.find(({ matches }) => matches(path))?.flag);
    for (const flag of covering) if (flag) used.add(flag);
    return covering.includes(undefined) || (needsAccept === true && !accepted.has(id));
  });
  const given = [...accepted.values(), ...dropped.map(({ flag }) => flag)];
  return { open, flags: { used: [...used], unused: given.filter((flag) => !used.has(flag)) } };
}

function refuseConflicts(
  merge: MergeResult,
  { generatorOf }: GateContext,
  { conflictAdvice }: GateRequest,
): GateVerdict {
  return {
    ok: false,
    reason: "merge refused",
    files: merge.conflicts.map(({ path }) => pathText(path)),
    regions: merge.conflicts.flatMap(({ path, regions }) =>
      regions.map((region) => `${pathText(path)}:${region}`)
    ),
    ...reportOf(describeConflicts(merge, generatorOf, conflictAdvice)),
  };
}

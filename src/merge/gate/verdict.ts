/** What the gate is asked, and how its findings become an answer. */
import { type Advice, reportOf } from "../../advice/text.ts";
import type { CommitReader } from "../../git/history/history.ts";
import { attributeLookup } from "../../git/paths/attributes.ts";
import { shellPath } from "../../git/paths/path-quote.ts";
import type { Oid } from "../../git/types.ts";
import { treeFiles } from "../../git/worktree/work-tree-settings.ts";
import { byteString } from "../../platform/fs/path-bytes.ts";
import { commitGraph } from "../graph.ts";
import { overlay } from "../overlay.ts";
import { pathText } from "../state.ts";
import type { MergeOptions, MergeResult } from "../types.ts";
import { dropMatcher } from "./drops.ts";
import type { GeneratorLookup } from "./exemptions.ts";
import { openFiles } from "./files.ts";
import type { Finding, GateContext } from "./finding.ts";
import { describeFindings, findingWarnings, type Flags } from "./report.ts";
import type { RecordedLanding } from "./undone.ts";

/** `strict` refuses every finding. `lenient` only warns about rules 4 to 7. `off` refuses only conflicts. */
export type GateMode = "strict" | "lenient" | "off";

export interface GateRequest {
  readonly tip: Oid;
  readonly candidate: Oid;
  /** Default: `strict`. */
  readonly mode?: GateMode;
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

export function createContext(
  reader: CommitReader,
  { tip, candidate, options = {}, generatorOf }: GateRequest,
): GateContext {
  const db = overlay(reader);
  const graph = options.graph ?? commitGraph(reader, options.shallow);
  return {
    db,
    graph,
    tip,
    candidate,
    generatorOf,
    files: openFiles(db),
    options: { labels: LANDING_LABELS, ...options, graph },
    attributes: options.attributes ?? attributeLookup({ files: treeFiles(db, graph.tree(tip)) }).of,
  };
}

/** @param isCandidates whether a finding is the candidate's doing, and not that of its merge with the tip */
export function verdictOn(
  context: GateContext,
  request: GateRequest,
  brought: readonly Oid[],
  findings: readonly Finding[],
  isCandidates: (finding: Finding) => boolean,
): GateVerdict {
  const { db } = context;
  const { open, flags } = applyFlags(context, request, brought, findings);
  const refused = open.filter(({ rule, isWarning }) =>
    !isWarning && (request.mode !== "lenient" || rule <= 3)
  );
  if (refused.length > 0) {
    const regions = refused.flatMap(({ hunks }) => hunks).flatMap(({ path, region }) =>
      region ? [`${pathText(path)}:${region.first}-${region.last}`] : []
    );
    return {
      ok: false,
      reason: refused.some(isCandidates) ? "a merge on the branch was refused" : "merge refused",
      files: [...new Set(refused.flatMap(({ paths }) => paths))].sort().map(pathText),
      regions: [...new Set(regions)],
      ...reportOf(describeFindings(db, refused, {
        ...flags,
        used: [...request.keptFlags ?? [], ...flags.used],
      })),
    };
  }
  return open.length === 0 ? { ok: true } : { ok: true, warnings: findingWarnings(db, open) };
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
  const open = findings.filter(({ id, paths, needsAccept, isWarning }) => {
    // A warning must not hide a refusal of the same lines in another merge.
    const key = isWarning ? `warning ${id}` : id;
    if (seen.has(id) || seen.has(key)) return false;
    seen.add(key);
    const covering = accepted.has(id)
      ? [accepted.get(id)]
      : paths.map((path) => dropped.find(({ matches }) => matches(path))?.flag);
    for (const flag of covering) if (flag) used.add(flag);
    return covering.includes(undefined) || (needsAccept === true && !accepted.has(id));
  });
  const given = [...accepted.values(), ...dropped.map(({ flag }) => flag)];
  return { open, flags: { used: [...used], unused: given.filter((flag) => !used.has(flag)) } };
}

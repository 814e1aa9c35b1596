/**
 * Chooses the title of a ticket that has no `--title`. It becomes the subject of the squash or merge commit, and the
 * result records it for `log`, `show` and `revert`.
 */
import type { CommitReader } from "../../git/history/history.ts";
import type { Oid } from "../../git/types.ts";
import { pathText } from "../../merge/state.ts";
import { treePaths } from "../../merge/tree-paths.ts";
import type { TicketEntry } from "../chain/chain.ts";
import { parentsOf, summaryOf } from "./provenance/commits.ts";
import { fateOf } from "./surviving-work.ts";

const PLACEHOLDER =
  /^(?:\W*wip\b|(?:fixup|squash|amend)! |(?:tmp|temp|checkpoint|work in progress)[\W\d]*$|[.\s-]*$)/i;
/** A subject such as "WIP: Add login" has a title after its mark. */
const DRAFT = /^(?:wip:|\[wip\]) *(\S.*)/i;
/** A subject that makes sense only after the commit that it corrects. */
const REPAIR = /^(?:fix|repair|correct|resolve|address|oops)\b|\b(?:typos?|lint|pass(?:es)?)\b/i;
const AUTOMATIC_MERGE = /^Merge (?:remote-tracking branch|branch|branches|commit|tag) '/;

/** Whether a subject says nothing about the change. */
export const isPlaceholder = (subject: string): boolean =>
  PLACEHOLDER.test(subject) || AUTOMATIC_MERGE.test(subject);

export interface TitleSources {
  readonly candidate: Oid;
  /** The commits that the ticket adds, oldest first. */
  readonly commits: readonly Oid[];
  /** The subject in the ticket. It is that of `submit -m` even if there was nothing left to commit. */
  readonly subject: string | undefined;
  /** The trees of the branch before and after the landing. */
  readonly trees: readonly [Oid, Oid];
}

/** How many commits are examined. Each may need a merge. */
const MAX_COMMITS = 64;

/**
 * The subject of the first commit that describes work which the candidate still has. Work that was rewritten keeps
 * its title if only repairs follow. Failing that, the title names the changed files.
 * @throws `object-missing`
 */
export function chooseTitle(objects: CommitReader, sources: TitleSources): string {
  const { candidate, commits, subject = "" } = sources;
  const subjectOf = (oid: Oid): string => summaryOf(objects, oid).subject;
  const isMerge = (oid: Oid): boolean => parentsOf(objects, oid).length > 1;
  const ordinary = commits.filter((oid) => !isMerge(oid));
  const paths = (): string[] =>
    treePaths(objects).differences(...sources.trees).map(({ path }) => path).sort();
  function firstKept(matches: (subject: string) => boolean): string | undefined {
    let task: string | undefined;
    for (const oid of ordinary.filter((one) => matches(subjectOf(one))).slice(0, MAX_COMMITS)) {
      if (task !== undefined && REPAIR.test(subjectOf(oid))) continue;
      const fate = ordinary.length === 1 ? "kept" : fateOf(objects, oid, candidate, paths());
      if (fate === "kept") return subjectOf(oid);
      if (fate === "rewritten") task = subjectOf(oid);
    }
    return task;
  }
  const others = [
    ...subject && !subjectOf(candidate).startsWith(subject.trim()) ? [subject] : [],
    ...commits.filter(isMerge).map(subjectOf),
  ];
  return firstKept((text) => !isPlaceholder(text)) ??
    others.find((text) => !isPlaceholder(text)) ??
    firstKept((text) => DRAFT.test(text))?.replace(DRAFT, "$1") ??
    describeFiles(paths());
}

/** The ticket as if it had been submitted with `--title`. */
export function withTitle(ticket: TicketEntry, title: string): TicketEntry {
  const { agentq = { v: 1, submission: "", submittedAt: 0 } } = ticket.message;
  return { ...ticket, message: { ...ticket.message, agentq: { ...agentq, title } } };
}

function describeFiles(paths: readonly string[]): string {
  if (paths.length === 0) return "";
  const [first, second] = paths.slice(0, 2).map((path) => pathText(path));
  const rest = paths.length > 2 ? `${paths.length - 1} more files` : second;
  return `Update ${first}${rest === undefined ? "" : ` and ${rest}`}`;
}

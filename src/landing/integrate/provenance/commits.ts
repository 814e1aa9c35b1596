/** Reads what a rebase keeps of a commit, and compares the changes of commits. */
import { commitInfo, type CommitReader } from "../../../git/history/history.ts";
import { createBoundedCache } from "../../../git/objects/bounded-cache.ts";
import { readCommit } from "../../../git/objects/commit.ts";
import { identitySeconds, parseIdentity } from "../../../git/objects/identity.ts";
import { attributeLookup } from "../../../git/paths/attributes.ts";
import type { Oid } from "../../../git/types.ts";
import { treeFiles } from "../../../git/worktree/work-tree-settings.ts";
import { formatOf } from "../../../git/objects/object-format.ts";
import { treePaths } from "../../../merge/tree-paths.ts";
import type { MergeOptions } from "../../../merge/types.ts";
import { byNameAt } from "../by-name.ts";
import { hash } from "../../../platform/hash.ts";
import { listedPaths } from "../../../merge/listed-paths.ts";
import { claimedCandidate } from "../merge-commit.ts";
import { authored } from "../authored.ts";

export interface Summary {
  readonly oid: Oid;
  readonly tree: Oid;
  /** The identity line with its date, as a byte string. */
  readonly author: string;
  readonly authoredAt: number;
  readonly committer: string;
  readonly message: string;
  readonly subject: string;
  /** The candidate that the commit's trailers name. */
  readonly claim: Oid | undefined;
}

/** The budget counts characters. */
const summaries = createBoundedCache(2 * 2 ** 20).part<Summary, Oid>();

export function summaryOf(objects: CommitReader, oid: Oid): Summary {
  const known = summaries.get(oid);
  if (known) return known;
  const commit = readCommit(objects, oid);
  const { author, message } = authored(commit);
  const summary = {
    oid,
    tree: commit.tree,
    author,
    authoredAt: identitySeconds(author),
    committer: commit.committer,
    message,
    subject: message.trim().split("\n", 1)[0]!.trim(),
    claim: message.includes("Agentq-Candidate: ") ? claimedCandidate(objects, oid) : undefined,
  };
  summaries.set(oid, summary, message.length + 256);
  return summary;
}

/** A commit's tree from its summary. It does not read a commit whose summary is in the cache. */
export const cachedTreeOf = (objects: CommitReader, oid: Oid): Oid => summaryOf(objects, oid).tree;

export const parentsOf = (objects: CommitReader, oid: Oid): readonly Oid[] =>
  commitInfo(objects, oid).parents;

/** Whether the commit is a merge that has exactly the files of what it merged, as a release has. */
export function addsNothing(objects: CommitReader, oid: Oid): boolean {
  const parents = parentsOf(objects, oid);
  const { tree } = summaryOf(objects, oid);
  return parents.length > 1 &&
    parents.slice(1).some((one) => objects.has(one) && summaryOf(objects, one).tree === tree);
}

export const hasCommit = (objects: CommitReader, oid: Oid): boolean =>
  objects.has(oid) && objects.stat(oid).type === "commit";

/** What a rebase keeps. */
export const fingerprint = ({ author, message }: Summary): string => `${author}\n${message.trim()}`;

/** Whether the commit got its author date from an earlier commit. */
export const isRewritten = ({ authoredAt, committer }: Summary): boolean =>
  identitySeconds(committer) !== authoredAt;

/** How many commits below one are compared with it. */
const MAX_BELOW = 64;

/** Whether one of the commit's first parents has its author, author date and subject. */
export function followsItsTwin(objects: CommitReader, commit: Oid): boolean {
  const { author, authoredAt, subject } = summaryOf(objects, commit);
  let [oid] = parentsOf(objects, commit);
  for (let depth = 0; oid && objects.has(oid) && depth < MAX_BELOW; depth++) {
    if (commitInfo(objects, oid).time < authoredAt) break;
    const below = summaryOf(objects, oid);
    if (below.author === author && below.subject === subject) return true;
    [oid] = parentsOf(objects, oid);
  }
  return false;
}

export const emailOf = ({ author }: Summary): string => parseIdentity(author).email.toLowerCase();

/** The tree of the commit's first parent. */
export function treeBefore(objects: CommitReader, oid: Oid): Oid {
  const [parent] = parentsOf(objects, oid);
  return parent === undefined ? formatOf(oid).emptyTree : summaryOf(objects, parent).tree;
}

export const changedPaths = (objects: CommitReader, oid: Oid): string[] =>
  treePaths(objects).differences(treeBefore(objects, oid), summaryOf(objects, oid).tree)
    .map(({ path }) => path);

/** Like {@link changedPaths}, within the limit of {@link listedPaths}. */
export const listedPathsOf = (objects: CommitReader, oid: Oid): string[] =>
  listedPaths(objects, treeBefore(objects, oid), summaryOf(objects, oid).tree);

/** A commit that changes more paths is marked by its fingerprint alone. */
const MAX_MARKED_PATHS = 32;

const mark = (commit: Summary, path: string): string =>
  hash("sha256", `${fingerprint(commit)}\0${path}`).slice(0, 16);

/** Hashes by which {@link isMarked} recognizes a copy, even a partial one. They do not depend on any file's content. */
export function marksOf(objects: CommitReader, oid: Oid): string[] {
  if (parentsOf(objects, oid).length !== 1) return [];
  const paths = listedPathsOf(objects, oid);
  const commit = summaryOf(objects, oid);
  return (paths.length > MAX_MARKED_PATHS ? [""] : paths).map((path) => mark(commit, path));
}

/** Whether the commit has the fingerprint of a marked commit, and changes one of its paths. */
export function isMarked(objects: CommitReader, oid: Oid, marks: ReadonlySet<string>): boolean {
  if (marks.size === 0 || parentsOf(objects, oid).length !== 1) return false;
  const commit = summaryOf(objects, oid);
  return ["", ...listedPathsOf(objects, oid)].some((path) => marks.has(mark(commit, path)));
}

/**
 * Returns a test for whether a squash or rebase may include a commit. It reads only the branch, which names the
 * subject and the author of every commit that landed. So unrelated candidates are never downloaded.
 * @param landed the last commit of the landing
 */
export function mayInclude(objects: CommitReader, landed: Oid): (commit: Summary) => boolean {
  const parts = [summaryOf(objects, landed)];
  for (;;) {
    const parents = parentsOf(objects, parts.at(-1)!.oid);
    const previous = parents.length === 1 ? summaryOf(objects, parents[0]!) : null;
    if (!previous || previous.claim || previous.committer !== parts[0]!.committer) break;
    parts.push(previous);
  }
  const plain = (line: string): string => line.replace(/^(\s*\* )+/, "").trim();
  const lines = new Set(parts.flatMap(({ message }) => message.split("\n").map(plain)));
  const credits = parts.map((part) => `<${emailOf(part)}>${part.message.toLowerCase()}`).join();
  return (commit) => lines.has(plain(commit.subject)) && credits.includes(`<${emailOf(commit)}>`);
}

/** The options of a lander's merge: the attributes of `tip`, and no local settings. */
export function mergeOptionsAt(objects: CommitReader, tip: Oid): MergeOptions {
  const lookup = attributeLookup({ files: treeFiles(objects, summaryOf(objects, tip).tree) });
  return { attributes: (path) => lookup.of(path), resolveConflict: byNameAt(objects, tip) };
}

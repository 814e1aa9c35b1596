/** Finds out, from the clone alone, which earlier commits a candidate rewrites. */
import { commitsBetween, mergeBases } from "../../../git/history/history.ts";
import { commitMessage, parseCommit } from "../../../git/objects/commit.ts";
import { isFileMode } from "../../../git/objects/tree.ts";
import { readReflog, type ReflogEntry } from "../../../git/refs/reflog.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import type { Oid } from "../../../git/types.ts";

/** Only the newest entries of HEAD's reflog are examined. */
const MAX_ENTRIES = 500;
const AMEND = "commit (amend)";
/** A step of `git rebase` or `git pull --rebase`. */
const REBASE_STEP = /^(?:rebase|pull)[^:]*? \((\w+)\): (.*)/s;

interface Rewrite {
  readonly old: Oid;
  readonly new: Oid;
  /** The subjects of the commits that a rebase made. Empty for an amend. */
  readonly subjects: readonly string[];
}

/**
 * The commits that the candidate amends or rebases, according to the reflog. This is certain enough to cancel a ticket.
 * @param upstream a commit of the origin's branch; rewrites that it already contains are ignored
 */
export function rewrittenCommits(
  repository: Repository,
  candidate: Oid,
  upstream: Oid | null,
): Set<Oid> {
  const { objects } = repository;
  const log = readReflog(repository).slice(0, MAX_ENTRIES);
  const rewritten = new Set<Oid>();
  let current: Set<Oid> | undefined;
  for (const { old, new: made, subjects } of rewritesIn(repository, log)) {
    const oldest = log.at(-1)!;
    current ??= new Set(commitsBetween(objects, upstream ?? oldest.old ?? oldest.new, candidate));
    if (!current.has(made) || !objects.has(old)) continue;
    for (const oid of commitsBetween(objects, candidate, old)) {
      // A rebase may have skipped this commit, in which case it was not rewritten.
      if (oid !== old && !subjects.includes(subjectOf(repository, oid))) continue;
      rewritten.add(oid);
      current.add(oid);
    }
  }
  return rewritten;
}

/**
 * The commits that were amended on the way to the candidate, newest first. Unlike {@link rewrittenCommits}, this
 * includes one that a later merge of the branch has brought back.
 */
export function amendedCommits(
  repository: Repository,
  candidate: Oid,
  upstream: Oid,
  rewritten: ReadonlySet<Oid>,
): Oid[] {
  const amended: Oid[] = [];
  let current: Set<Oid> | undefined;
  for (const { old, new: made, message } of readReflog(repository).slice(0, MAX_ENTRIES)) {
    if (old === null || old === made || !message.startsWith(AMEND)) continue;
    current ??= new Set([...commitsBetween(repository.objects, upstream, candidate), ...rewritten]);
    if (!current.has(made)) continue;
    amended.push(old);
    current.add(old);
  }
  return amended;
}

/** The amends and finished rebases in a reflog, newest first. */
function* rewritesIn(repository: Repository, log: readonly ReflogEntry[]): Generator<Rewrite> {
  let rebase: { new: Oid; branch: string | undefined; subjects: string[] } | undefined;
  for (const { old, new: made, message } of log) {
    if (old === null) continue;
    const [, step, rest = ""] = REBASE_STEP.exec(message) ?? [];
    if (step === undefined) {
      if (!message.startsWith(AMEND)) continue;
      yield { old, new: made, subjects: [] };
    } else if (step === "start") {
      // `git rebase main topic` starts on any branch, so only topic's reflog has its previous tip.
      const before = rebase?.branch === undefined
        ? old
        : readReflog(repository, rebase.branch).find((entry) => entry.new === rebase!.new)?.old;
      if (before && rebase?.subjects.length) yield { ...rebase, old: before };
      rebase = undefined;
    } else {
      const branch = step === "finish" ? /refs\/heads\/\S+/.exec(rest)?.[0] : undefined;
      rebase ??= { new: made, branch, subjects: [] };
      if (step !== "finish" && step !== "abort") rebase.subjects.push(rest);
    }
  }
}

const subjectOf = ({ objects }: Repository, oid: Oid): string =>
  commitMessage(parseCommit(objects.read(oid).data, oid)).split("\n", 1)[0]!;

const MAX_FILES = 200;
const MAX_FILE_BYTES = 2 ** 20;

/**
 * True if the candidate makes at least half of the changes of `earlier`. A squash, a cherry-pick and a reset leave no
 * trace that tells them from new work, so their content is compared: the added lines, or else the removed ones.
 */
export async function repeatsChanges(
  { objects }: Repository,
  candidate: Oid,
  earlier: Oid,
  upstream: Oid,
): Promise<boolean> {
  const { openFiles } = await import("../../../merge/gate/files.ts");
  const { overlay } = await import("../../../merge/overlay.ts");
  const { trees } = openFiles(overlay(objects));
  const treeOf = (oid: Oid) => parseCommit(objects.read(oid).data, oid).tree;
  const linesOf = (tree: Oid, path: string): Set<string> => {
    const { mode, oid } = trees.at(tree, path);
    if (mode === 0) return new Set();
    if (!isFileMode(mode) || objects.stat(oid).size > MAX_FILE_BYTES) return new Set([oid]);
    const lines = new TextDecoder("latin1").decode(objects.read(oid).data).split("\n");
    // Empty lines and lone brackets appear in every change.
    return new Set(lines.map((line) => line.trim()).filter((line) => /[\w\x80-\uffff]/.test(line)));
  };
  const changeOf = (commit: Oid) => {
    const [base = commit] = mergeBases(objects, upstream, commit);
    const [before, after] = [treeOf(base), treeOf(commit)];
    return { before, after, paths: trees.differences(before, after).map(({ path }) => path) };
  };
  const [old, now] = [changeOf(earlier), changeOf(candidate)];
  const changed = new Set(now.paths);
  if (!old.paths.some((path) => changed.has(path))) return false;
  for (const [from, to] of [["before", "after"], ["after", "before"]] as const) {
    let [total, repeated] = [0, 0];
    for (const path of old.paths.slice(0, MAX_FILES)) {
      const [wanted, made] = [old, now].map((one) => {
        const known = linesOf(one[from], path);
        return new Set([...linesOf(one[to], path)].filter((line) => !known.has(line)));
      });
      total += wanted!.size;
      repeated += [...wanted!].filter((line) => made!.has(line)).length;
    }
    if (total > 0) return repeated * 2 >= total;
  }
  return false;
}

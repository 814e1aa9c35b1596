/** Tells the commits that a clone has made from those that it has fetched. Only its refs, reflogs and `shallow` count. */
import fs from "node:fs";
import { join } from "node:path";
import { isAgentqError } from "../../../errors.ts";
import { commitInfo } from "../../../git/history/history.ts";
import { isOid } from "../../../git/objects/oid.ts";
import { readReflog, type ReflogEntry } from "../../../git/refs/reflog.ts";
import type { Repository } from "../../../git/repository/repository.ts";
import { userWorktrees } from "../../../git/repository/user-worktrees.ts";
import type { Oid } from "../../../git/types.ts";
import { errnoOf } from "../../../platform/fs/durable.ts";
import { SCRUB } from "./reflog.ts";

/** The entries whose commit was made by that command. */
const MADE =
  /^(?:commit|cherry-pick|revert|am)\b|^(?:rebase|pull)[^:]*? \((?:pick|reword|edit|squash|fixup|continue)\):/;
/** The entries whose commit came from elsewhere. */
const RECEIVED = /^(?:clone|fetch)\b|^pull[^:]*(?:: Fast-forward|\(start\):)|\bFETCH_HEAD$/;
/** The entries whose commit merges one from elsewhere. */
const MERGED = /^(?:pull[^:]*|merge FETCH_HEAD): Merge made/;

export interface Fetched {
  /** The commits that the clone has made, without merges. */
  readonly made: readonly Oid[];
  /** Those that it has fetched, in the given order. */
  readonly fetched: readonly Oid[];
}

/** A commit of which nothing is recorded is in neither list. */
export function sortByOrigin(clone: Repository, commits: readonly Oid[]): Fetched {
  const parentsOf = (oid: Oid): readonly Oid[] => {
    try {
      return commitInfo(clone.objects, oid).parents;
    } catch (error) {
      if (!isAgentqError(error)) throw error;
      return [];
    }
  };
  const made = new Set<Oid>();
  const isUnexplained = (oid: Oid): boolean => !made.has(oid);
  const entries: ReflogEntry[] = [];
  for (const log of reflogsOf(clone)) {
    for (const entry of log) {
      entries.push(entry);
      if (MADE.test(entry.message) || entry.message === SCRUB) made.add(entry.new);
    }
    // Nearly every submit ends here, after the reflog of its own HEAD.
    if (!commits.some(isUnexplained)) break;
  }
  const own = commits.filter((oid) => made.has(oid) && parentsOf(oid).length < 2);
  const rest = commits.filter(isUnexplained);
  if (rest.length === 0) return { made: own, fetched: [] };

  const wanted = new Set(rest);
  const oldest = rest.reduce((time, oid) => Math.min(time, timeOf(clone, oid)), Infinity);
  const received = new Set([
    ...clone.refs.list("refs/remotes/").filter(({ name }) => !name.endsWith("/HEAD"))
      .flatMap(({ name, oid }) => fetchedValues(clone, name, oid)),
    ...clone.shallow,
    ...fetchHeads(clone),
    ...entries.filter(({ message }) => RECEIVED.test(message)).map((entry) => entry.new),
    ...entries.filter(({ message }) => MERGED.test(message))
      .flatMap((entry) => parentsOf(entry.new).slice(1)),
  ]);
  for (const oid of received) {
    if (!wanted.has(oid) && timeOf(clone, oid) < oldest) continue;
    for (const parent of parentsOf(oid)) received.add(parent);
  }
  return { made: own, fetched: rest.filter((oid) => received.has(oid)) };
}

/** A commit that the clone lacks counts as the oldest. */
function timeOf({ objects }: Repository, oid: Oid): number {
  try {
    return commitInfo(objects, oid).time;
  } catch (error) {
    if (!isAgentqError(error)) throw error;
    return 0;
  }
}

/** A removed worktree takes its reflog along, but that of its branch stays. */
function* reflogsOf(clone: Repository): Generator<ReflogEntry[]> {
  const { commonDir, refStorage } = clone;
  yield readReflog(clone);
  for (const gitDir of userWorktrees(clone)) yield readReflog({ gitDir, commonDir, refStorage });
  for (const { name } of clone.refs.list("refs/heads/")) yield readReflog(clone, name);
}

/** The values of a remote-tracking ref that no push of this clone gave it. `git clone` writes no entry. */
function fetchedValues(clone: Repository, ref: string, current: Oid): Oid[] {
  const log = readReflog(clone, ref);
  const first = log.length === 0 ? current : log.at(-1)!.old;
  const later = log.filter(({ message }) => message !== "update by push");
  return [...first ? [first] : [], ...later.map((entry) => entry.new)];
}

function fetchHeads({ gitDir }: Repository): Oid[] {
  try {
    const lines = fs.readFileSync(join(gitDir, "FETCH_HEAD"), "latin1").split("\n");
    return lines.map((line) => line.split("\t", 1)[0]!).filter((text) => isOid(text));
  } catch (error) {
    if (errnoOf(error) === null) throw error;
    return [];
  }
}

/** Lists the files that landed and waiting tasks change. It reads commits and trees, and a bounded number of them. */
import { orElse } from "../../../../errors.ts";
import { commitInfo, type CommitReader, commitsBetween } from "../../../../git/history/history.ts";
import { parseCommitLinks, treeOf } from "../../../../git/objects/commit.ts";
import type { ObjectReader, Oid } from "../../../../git/types.ts";
import { treePaths } from "../../../../merge/tree-paths.ts";
import type { QueueView } from "../../../clone/tasks/ledger/read.ts";
import { resultsInTime } from "../../../queue/chain/landings.ts";

/** Of the newest results, and of the oldest waiting tasks. */
export const MAX_TASKS = 50;
const MAX_COMMITS = 100;
const MAX_PATHS = 2000;
const MAX_WALKED = 2000;

export interface Landed {
  readonly number: number;
  readonly title: string;
  readonly candidate: Oid;
  /** The branch before and after it landed. */
  readonly before: Oid;
  readonly landed: Oid;
}

export interface Waiting {
  readonly number: number;
  readonly title: string;
  readonly candidate: Oid;
  /** The commits of the tasks that it is built on. */
  readonly below: readonly Oid[];
}

export interface Change {
  readonly number: number;
  readonly title: string;
  readonly candidate: Oid;
  /** Null while it waits. */
  readonly landed: Oid | null;
  /** Byte strings. */
  readonly paths: readonly string[];
}

/** Newest first, down to the first landing that `isHeld`. */
export async function* recentLandings(
  { queue, snapshot: { done, early, earlyHead } }: QueueView,
  isHeld: (landed: Oid) => boolean,
  signal: AbortSignal,
): AsyncGenerator<Landed> {
  let count = 0;
  for await (const { message } of resultsInTime(queue.chains, done, early, signal, earlyHead)) {
    const { ticket, candidate, tip, landed, agentq } = message;
    if (landed && isHeld(landed)) return;
    if (landed) {
      const [number, title] = [agentq?.number ?? ticket, agentq?.subject ?? ""];
      yield { number, title, candidate, before: tip, landed };
    }
    if (++count === MAX_TASKS) return;
  }
}

/** Leaves out the landings that `head` has, and each task whose objects are missing. */
export function changesOf(
  objects: ObjectReader,
  { head, tip }: { readonly head: Oid; readonly tip: Oid },
  landings: readonly Landed[],
  waiting: readonly Waiting[],
): Change[] {
  const history = boundedHistory(objects);
  const lacking = new Set(landings.length > 0 ? commitsBetween(history, head, tip) : []);

  function pathsOfWaiting({ candidate, below }: Waiting): string[] {
    const [first, ...others] = [tip, ...below].map((base) =>
      new Set(commitsBetween(history, base, candidate))
    );
    const own = [...first!].filter((oid) => others.every((range) => range.has(oid)));
    return pathsAbove(history, own);
  }

  return [
    ...landings.filter(({ landed }) => lacking.has(landed)).reverse().map((
      { before, ...task },
    ) => ({
      ...task,
      paths: orElse([], () => pathsBetween(objects, [[before, task.landed]]), "object-missing"),
    })),
    ...waiting.map((task) => ({
      number: task.number,
      title: task.title,
      candidate: task.candidate,
      landed: null,
      paths: orElse([], () => pathsOfWaiting(task), "object-missing"),
    })),
  ];
}

/**
 * The paths of the commits that a walk found above the branch. There are none if the history ends among them, because
 * they may then be the branch's own.
 */
export function pathsAbove(history: CommitReader, commits: readonly Oid[]): string[] {
  const isCutOff = commits.some((oid) => commitInfo(history, oid).parents.length === 0);
  return isCutOff ? [] : pathsOfCommits(history, commits);
}

/** A merge does not count, because it brings in the work of others. */
export function pathsOfCommits(objects: CommitReader, commits: readonly Oid[]): string[] {
  return pathsBetween(
    objects,
    commits.slice(0, MAX_COMMITS).flatMap((oid) => {
      const { parents } = commitInfo(objects, oid);
      return parents.length === 1 ? [[parents[0]!, oid] as const] : [];
    }),
  );
}

function pathsBetween(objects: ObjectReader, pairs: readonly (readonly [Oid, Oid])[]): string[] {
  const trees = treePaths(objects);
  const paths = new Set<string>();
  for (const [before, after] of pairs) {
    for (const { path } of trees.walk(treeOf(objects, before), treeOf(objects, after))) {
      paths.add(path);
      if (paths.size === MAX_PATHS) return [...paths];
    }
  }
  return [...paths];
}

/** A history that ends where commits are missing, and after `MAX_WALKED` of them. */
function boundedHistory(objects: ObjectReader): CommitReader {
  const known = new Map<Oid, ReturnType<typeof commitInfo>>();
  return {
    format: objects.format,
    has: (oid) => objects.has(oid),
    read: (oid) => objects.read(oid),
    stat: (oid) => objects.stat(oid),
    commitInfo(oid) {
      if (!known.has(oid)) {
        const { parents, time } = parseCommitLinks(objects.read(oid).data, oid);
        const goesOn = known.size < MAX_WALKED && parents.every((parent) => objects.has(parent));
        known.set(oid, { parents: goesOn ? parents : [], time, generation: Infinity });
      }
      return known.get(oid)!;
    },
  };
}

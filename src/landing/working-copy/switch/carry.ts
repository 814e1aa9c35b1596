/** Moves work from a task that has been repaired or given up to what has taken its place. It changes no file or ref. */
import { storeTree } from "../../../git/objects/tree-store.ts";
import type { Oid } from "../../../git/types.ts";
import { repositoryMergeOptions } from "../../../merge/repository-options.ts";
import { byNameAt } from "../../integrate/by-name.ts";
import { summaryOf } from "../../integrate/provenance/commits.ts";
import type { Replay } from "../../integrate/provenance/replay.ts";
import { type Task, tasksBelow, taskState } from "../../tasks/task.ts";
import { commitSteps } from "../rebuild/rebuild.ts";
import { replayOwnCommits, type Restacking, withMergedBranch } from "../rebuild/restack.ts";
import { backupCommit } from "./switch.ts";

/** Whether work on the commit `base` of a task holds something that will not land in that form. */
export function isOutdated(tasks: readonly Task[], name: string | null, base: Oid | null): boolean {
  const task = tasks.find((one) => one.name === name);
  if (task === undefined || base === null) return false;
  if (task.head !== base || taskState(task) === "given-up") return true;
  const others = tasks.filter((one) => one !== task);
  return taskState(task) !== "landed" && isOutdated(others, task.parent, task.base);
}

/** The open task that work on the named one belongs on now. Null if it belongs on the branch. */
export function successorOf(tasks: readonly Task[], name: string | null): Task | null {
  const task = tasks.find((one) => one.name === name);
  const kept = task &&
    [task, ...tasksBelow(tasks, task)].find((one) => taskState(one) !== "given-up");
  return kept && taskState(kept) !== "landed" ? kept : null;
}

export interface Work {
  /** The commit of the task below. */
  readonly base: Oid | null;
  readonly head: Oid;
  /** The tree with the uncommitted changes. Default: that of `head`. */
  readonly files?: Oid;
}

export type Carried =
  | { readonly head: Oid; readonly files: Oid; readonly conflict?: undefined }
  /** `head` is the work in its old place. Its edits are committed, so that aborting the merge does not lose them. */
  | { readonly head: Oid; readonly conflict: Replay; readonly onto: Oid };

/** @param label names the destination in conflict markers @throws `object-missing` */
export async function carry(
  restacking: Restacking,
  work: Work,
  destination: Oid,
  label: string,
): Promise<Carried> {
  const { clone, tip, signal } = restacking;
  const { objects } = clone;
  const isEdited = work.files !== undefined && work.files !== summaryOf(objects, work.head).tree;
  const edits = isEdited ? backupCommit(clone, work.files, [work.head], "wip\n") : null;
  const head = edits ?? work.head;
  const parent = await withMergedBranch(restacking, work.head, destination) ?? destination;
  const merge = {
    ...repositoryMergeOptions(clone, signal),
    labels: { ours: "HEAD", theirs: label },
    resolveConflict: byNameAt(objects, tip),
  };
  const replayed = replayOwnCommits(restacking, { base: work.base, head }, {
    onto: parent,
    merge,
    isInClone: true,
  });
  const { clean, steps, tree } = replayed;
  const isLastOpen = !clean || steps.at(-1)?.sources.some(({ oid }) => oid === edits);
  const finished = { ...replayed, steps: isLastOpen ? steps.slice(0, -1) : steps };
  const onto = await commitSteps(clone, finished, parent, signal);
  if (!clean) return { head, conflict: replayed, onto };
  objects.batch(() => storeTree(objects, replayed.objects, tree));
  return { head: onto, files: tree };
}

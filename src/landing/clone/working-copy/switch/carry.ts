/** Moves work from a task that has been repaired or given up to what has taken its place. It changes no file or ref. */
import { storeTree } from "../../../../git/objects/tree-store.ts";
import type { Oid } from "../../../../git/types.ts";
import { repositoryMergeOptions } from "../../../../merge/repository-options.ts";
import { byNameAt } from "../../../integrate/by-name.ts";
import { summaryOf } from "../../../integrate/provenance/commits.ts";
import type { Replay } from "../../../integrate/provenance/replay.ts";
import { commitSteps } from "../rebuild/rebuild.ts";
import { replayOwnCommits, type Restacking, withMergedBranch } from "../rebuild/restack.ts";
import { backupCommit } from "./switch.ts";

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

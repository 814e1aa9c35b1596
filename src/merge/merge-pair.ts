/** Merges two revisions for `merge-tree` and builds its JSON document. */
import * as z from "zod/mini";
import { pacer } from "../git/repository/pacer.ts";
import type { Repository } from "../git/repository/repository.ts";
import { resolveCommit } from "../git/refs/revision.ts";
import { commitGraph } from "./graph.ts";
import { mergeSteps } from "./merge-commits.ts";
import { overlay } from "./overlay.ts";
import { repositoryMergeOptions } from "./repository-options.ts";
import { pathText } from "./state.ts";
import { inTurns } from "./steps.ts";
import type { ConflictResolver, MergeResult } from "./types.ts";

const pair = z.object({
  schema: z.literal("agentq.merge/1"),
  ours: z.string(),
  theirs: z.string(),
});

const mergedDocument = z.extend(pair, {
  bases: z.array(z.string()),
  clean: z.boolean(),
  tree: z.string(),
  conflicts: z.array(z.object({
    path: z.string(),
    type: z.string(),
    regions: z.array(z.string()),
  })),
  messages: z.array(z.string()),
});

/** `agentq.merge/1`. A pair that could not be merged has an error. */
export const mergeDocument = z.union([
  mergedDocument,
  z.extend(pair, { error: z.object({ code: z.string(), message: z.string(), hint: z.string() }) }),
]);
export type MergeDocument = z.infer<typeof mergedDocument>;

/** Returns a function that merges pairs of revisions. Commits are parsed and settings are read only once. */
export function pairMerger(
  repository: Repository,
  signal?: AbortSignal,
  resolveConflict?: ConflictResolver,
): (ours: string, theirs: string) => Promise<MergeResult> {
  const { objects } = repository;
  const graph = commitGraph(objects);
  const options = { ...repositoryMergeOptions(repository, signal), resolveConflict };
  return async (ours, theirs) => {
    const left = resolveCommit(repository, ours);
    const right = resolveCommit(repository, theirs);
    const scratch = overlay(objects);
    const result = await inTurns(
      mergeSteps(scratch, left, right, { ...options, graph, labels: { ours, theirs } }),
      pacer(signal),
    );
    // As in git, store the tree so that it can be inspected, although no ref reaches it.
    const made = scratch.newObjects();
    if (made.length > 0) {
      objects.batch(() => {
        for (const { type, data } of made) objects.write(type, data);
      });
    }
    return result;
  };
}

export function toMergeDocument(result: MergeResult): MergeDocument {
  const { ours, theirs, bases, clean, tree, conflicts, messages } = result;
  return {
    schema: "agentq.merge/1",
    ours,
    theirs,
    bases: [...bases],
    clean,
    tree,
    conflicts: conflicts.map(({ path, type, regions }) => ({
      path: pathText(path),
      type,
      regions: [...regions],
    })),
    messages: [...messages],
  };
}

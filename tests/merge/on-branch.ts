/** Merges one file with the hook that a branch's settings give. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { byNameAt } from "../../src/landing/integrate/by-name.ts";
import { summaryOf } from "../../src/landing/integrate/provenance/commits.ts";
import { mergeTrees } from "../../src/merge/merge-trees.ts";
import { treePaths } from "../../src/merge/tree-paths.ts";
import { history } from "./gate/history.ts";

/** Merges a task into the branch, and demands the same verdict for the reverse. */
export function mergeOnBranch(
  path: string,
  texts: readonly string[],
  settings: object,
): { clean: boolean; text: string } {
  const { db: objects, commit } = history();
  const config = JSON.stringify(settings);
  const commits = texts.map((text) => commit({ "agentq.json": config, [path]: text }));
  const [base, branch, task] = commits.map((one) => summaryOf(objects, one).tree);
  const [landing, sync] = [[branch, task], [task, branch]].map((sides) => {
    const resolveConflict = byNameAt(objects, commits[1]);
    const { clean, tree } = mergeTrees(objects, base, ...sides, { resolveConflict });
    const { data } = objects.read(treePaths(objects).at(tree, path).oid);
    return { clean, text: Buffer.from(data).toString() };
  });
  if (landing.clean || sync.clean) assert.deepEqual(sync, landing);
  return landing;
}

/** Each side has its part in place of the tilde. */
export const versions = (text: string, ...parts: string[]): string[] =>
  ["", ...parts].map((part) => text.replace("~", part));

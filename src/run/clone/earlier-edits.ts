/**
 * Shows an agent in a new clone what a failed attempt had done. Agent programs read only their own directory, so that
 * is a patch there. The clone ignores it, so it never lands.
 */
import { Buffer } from "node:buffer";
import fs from "node:fs";
import { join } from "node:path";
import { readIndex } from "../../git/index/index-file.ts";
import { expandTree } from "../../git/index/tree-leaves.ts";
import { openRepository } from "../../git/repository/repository.ts";
import type { Oid } from "../../git/types.ts";
import { headTree } from "../../git/worktree/status.ts";
import { ignoredPaths } from "../../landing/checks/checkouts/ignored-paths.ts";
import { collectChanges } from "../../landing/clone/working-copy/changes.ts";
import { diffFiles } from "../../landing/clone/working-copy/diff.ts";
import type { Content } from "../../landing/clone/working-copy/file-diff.ts";
import { openWorkingCopy } from "../../landing/clone/working-copy/state.ts";
import { inClone, PATCH_FILE } from "./clones.ts";

/** A file whose change is larger is left out. */
const MAX_FILE_BYTES = 1024 * 1024;

/** Writes what `earlier` has changed since `tree`, committed or not, into `clone`. */
export async function writeEarlierEdits(earlier: string, tree: Oid, clone: string): Promise<void> {
  // The search for the repository would go on in the folders above.
  if (!fs.existsSync(join(earlier, ".git"))) return;
  // An exception in a .gitignore overrides the clone's own rule.
  if (!inClone(clone, (opened) => ignoredPaths(opened, clone)(PATCH_FILE))) return;
  const repository = openRepository(earlier);
  try {
    const { objects, gitDir } = repository;
    const unstored = new Map<Oid, Content>();
    const { entries: after } = collectChanges(repository, openWorkingCopy(repository), {
      index: readIndex(join(gitDir, "index"), objects),
      committed: expandTree(objects, headTree(repository)).leaves,
      cautious: true,
      onBlob: (blob) => unstored.set(blob.oid, blob),
    });
    const before = expandTree(objects, tree).leaves;
    const parts: Uint8Array[] = [];
    await diffFiles(repository, { objects, before, after, unstored, patchesOnlyText: true }, {
      onPatch(part) {
        if (part.length <= MAX_FILE_BYTES) parts.push(part);
      },
    });
    if (parts.length === 0) return;
    fs.writeFileSync(join(clone, PATCH_FILE), Buffer.concat(parts), { flag: "wx" });
  } finally {
    repository.close();
  }
}

/** Finds a commit that deletes so many files that its working copy may have lost them. Paths are byte strings. */
import { posix } from "node:path";
import type { TreeLeaf } from "../../../git/index/tree-leaves.ts";
import { listPaths } from "../../../git/paths/path-quote.ts";
import { groupBy } from "../../../platform/group-by.ts";

const MAX_DELETED_FILES = 100;
/** Above this number, it is also a flood to delete more files than remain. */
const FEW_FILES = 20;

export interface Deletions {
  readonly deleted: readonly TreeLeaf[];
  readonly added: readonly TreeLeaf[];
  /** Whether landing would take the file from the branch. */
  isLost(path: string): boolean;
  /** The files of the commit. */
  readonly remaining: Iterable<unknown>;
}

export interface DeletionFlood {
  /** The deepest folder that held all the files. */
  readonly path: string;
  readonly files: readonly string[];
  readonly kind: string;
}

export function deletionFlood(change: Deletions): DeletionFlood | null {
  if (change.deleted.length <= FEW_FILES) return null;
  const files = withoutMoves(change).filter(change.isLost).sort();
  const isFlood = files.length > MAX_DELETED_FILES ||
    files.length > FEW_FILES && hasFewer(change.remaining, files.length);
  if (!isFlood) return null;
  const [first, last] = [files[0]!.split("/"), files.at(-1)!.split("/")];
  const depth = first.findIndex((name, i) => name !== last[i]);
  const names = [...new Set(files.map((file) => file.split("/")[depth]!))];
  return {
    path: first.slice(0, depth).join("/") || ".",
    files,
    kind: `the deletion of ${files.length} files${depth === 0 ? ` (${listPaths(names)})` : ""}`,
  };
}

/** Each new file accounts for one deleted file: one with its content, or else one with its name but for the extension. */
function withoutMoves({ deleted, added }: Deletions): string[] {
  const keys = [({ oid }: TreeLeaf) => oid, ({ path }: TreeLeaf) => posix.parse(path).name];
  for (const keyOf of keys) {
    const unpaired = groupBy(added, keyOf);
    deleted = deleted.filter((leaf) => unpaired.get(keyOf(leaf))?.pop() === undefined);
    added = [...unpaired.values()].flat();
  }
  return deleted.map(({ path }) => path);
}

function hasFewer(items: Iterable<unknown>, count: number): boolean {
  let seen = 0;
  for (const _ of items) if (++seen >= count) return false;
  return true;
}

/** The paths to which a commit is limited. They are literal: there are no wildcards. */
import { basename, dirname, join, relative, resolve, sep } from "node:path";
import { AgentqError } from "../../../errors.ts";
import { newEntry } from "../../../git/checkout/checkout-plan.ts";
import { UNKNOWN_STAT } from "../../../git/index/file-stat.ts";
import { compareEntries, type IndexEntry } from "../../../git/index/index-format.ts";
import type { TreeLeaf } from "../../../git/index/tree-leaves.ts";
import { quotePath } from "../../../git/paths/path-quote.ts";
import { parentOf, withFolders } from "../../../git/worktree/work-tree.ts";
import { withoutLinks } from "../../../platform/fs/directory.ts";
import { byteString } from "../../../platform/fs/path-bytes.ts";

/** A path as the index spells it; "" is the whole clone. @throws `path-not-found` */
export function pathInClone(workTree: string, path: string): string {
  // An unset shell variable must not select the whole clone.
  if (path === "") throw new AgentqError("usage", "A path to commit is empty.");
  const top = withoutLinks(workTree);
  const isOutside = (inner: string) => inner.split(sep)[0] === "..";
  const absolute = resolve(workTree, path);
  let inner = relative(workTree, absolute);
  // The clone may have been reached through a symbolic link.
  if (isOutside(inner)) {
    inner = relative(top, join(withoutLinks(dirname(absolute)), basename(absolute)));
  }
  if (!isOutside(inner)) return byteString(inner.replaceAll(sep, "/"));
  throw new AgentqError("path-not-found", `${path} is outside the clone ${workTree}.`, {
    hint: "Name paths inside the clone.",
  });
}

/** Matches the named paths and everything below them. */
export function selector(named: readonly string[]): (path: string) => boolean {
  const set = new Set(named);
  const selects = (path: string): boolean =>
    set.has(path) || path !== "" && selects(parentOf(path));
  return selects;
}

export function refuseUnknownPaths(
  named: readonly string[],
  lists: readonly (readonly TreeLeaf[])[],
): void {
  if (named.length === 0) return;
  const known = withFolders(lists.flat());
  const unknown = named.find((path) => path !== "" && !known.has(path));
  if (unknown === undefined) return;
  throw new AgentqError("path-not-found", `${quotePath(unknown)} does not exist or is ignored.`);
}

/** `selected`'s entries for the selected paths and `others`' for the rest, unless a selected one has taken their place. */
export function combine(
  others: readonly (TreeLeaf | IndexEntry)[],
  selected: readonly IndexEntry[],
  selects: (path: string) => boolean,
): IndexEntry[] {
  const taken = selected.filter(({ path }) => selects(path));
  const occupied = withFolders(taken);
  const kept = others.filter(({ path }) => !selects(path) && !occupied.has(path))
    .map((leaf) => "stat" in leaf ? leaf : newEntry(leaf, UNKNOWN_STAT));
  return [...kept, ...taken].sort(compareEntries);
}

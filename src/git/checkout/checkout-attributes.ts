/** Applies `.gitattributes` to a checkout: which files must be rewritten, and which are left unfiltered. */
import type { AttributeLookup } from "../paths/attributes.ts";
import type { CheckoutPlan } from "./checkout-plan.ts";
import { conversionFor } from "../paths/eol.ts";
import type { IndexEntry } from "../index/index-format.ts";
import type { Repository } from "../repository/repository.ts";
import { isGitlinkMode, isSymlinkMode } from "../objects/tree.ts";
import type { TreeLeaf } from "../index/tree-leaves.ts";
import {
  leafFiles,
  repositoryAttributes,
  type WorkTreeSettings,
} from "../worktree/work-tree-settings.ts";
import { nodeUtil } from "../../platform/builtins.ts";

/**
 * Returns a test for whether a path is converted the same way under the old and the new tree's .gitattributes. Git does
 * not check this, and so can leave a file that differs from what a fresh checkout would write.
 */
export function convertedAlike(
  repository: Repository,
  settings: WorkTreeSettings,
  attributes: AttributeLookup,
  old: readonly IndexEntry[],
  leaves: readonly TreeLeaf[],
): (path: string) => boolean {
  const rulesIn = (list: readonly TreeLeaf[]) =>
    list.filter(({ path }) => path === ".gitattributes" || path.endsWith("/.gitattributes"));
  const filesOf = (list: readonly TreeLeaf[]) =>
    rulesIn(list).map(({ path, mode, oid }) => `${path}\0${mode}\0${oid}`).join("\0");
  if (old.length === 0 || filesOf(old) === filesOf(leaves)) return () => true;
  // The last commit may have come from another clone.
  if (!rulesIn(old).every(({ oid }) => repository.objects.has(oid))) return () => false;
  const before = repositoryAttributes(repository, leafFiles(repository.objects, old));
  const { eol } = settings;
  return (path) =>
    nodeUtil().isDeepStrictEqual(
      conversionFor(before.of(path), eol),
      conversionFor(attributes.of(path), eol),
    );
}

/** The files of the checkout that have a `filter=`. */
export function unfilteredPaths(
  leaves: readonly TreeLeaf[],
  plan: CheckoutPlan,
  settings: WorkTreeSettings,
  attributes: AttributeLookup,
): string[] {
  return leaves.filter(({ path, mode }) =>
    !isGitlinkMode(mode) && !isSymlinkMode(mode) && !plan.outside.has(path) &&
    attributes.mayFilter?.(path) !== false &&
    conversionFor(attributes.of(path), settings.eol).filter !== null
  ).map(({ path }) => path);
}

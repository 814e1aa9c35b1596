/** The entries of `regenerate` whose files each check must leave as they are. */
import type { BranchConfig, Regenerate } from "./branch-config.ts";

/** A configuration that was written for 0.2's interface has no `regenerate`. */
export const comparedEntries = ({ regenerate = [] }: Partial<BranchConfig>): Regenerate[] =>
  regenerate.filter(({ compare }) => compare);

/** The path lists that the comparison reads. Every check ends with it, so they count for all checks. */
export function inputsOfComparison(config: BranchConfig): (readonly string[])[] {
  const lists = comparedEntries(config).map(({ paths }) => paths);
  return lists.length > 0 ? [...lists, [".gitignore"]] : [];
}

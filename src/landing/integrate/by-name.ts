/** Applies the `mergeByName` setting. Landers, `sync` and the gate all merge with this hook, so that they agree. */
import { isAgentqError } from "../../errors.ts";
import { listPaths } from "../../git/paths/path-quote.ts";
import type { ObjectReader, Oid } from "../../git/types.ts";
import { isChangelog } from "../../merge/names/changelog.ts";
import { byNameResolver } from "../../merge/names/merge-by-name.ts";
import type { ConflictResolver } from "../../merge/types.ts";
import { type BranchConfig, branchConfigAt, DEFAULT_CONFIG } from "../checks/branch-config.ts";
import { pathMatcher } from "../checks/path-patterns.ts";
import { isEnabled } from "../checks/requires.ts";

/**
 * The hook for merges with the branch at `tip`. It reads agentq.json when it is first needed, and may throw
 * `object-missing` then.
 * @param resolved receives the paths that were merged by name
 */
export function byNameAt(
  objects: ObjectReader,
  tip: Oid,
  resolved?: Set<string>,
): ConflictResolver {
  let config: BranchConfig | undefined;
  return byNameResolver((path) => {
    config ??= configOrDefault(objects, tip);
    const applies = isChangelog(path)
      ? isEnabled(config, "changelogMerge")
      : isChecked(config, path);
    return config.mergeByName === true && applies;
  }, resolved);
}

/** A sentence that names the files, if there are any. */
export const describeByName = (paths: ReadonlySet<string>): string[] =>
  paths.size === 0 ? [] : [
    `both sides' changes were kept by merging by name in ${listPaths([...paths].sort())}`,
  ];

/** Nobody reads merged code before it lands, so a required check must run for it. */
const isChecked = ({ checks, hosted }: BranchConfig, path: string): boolean =>
  hosted !== null || checks.some(({ paths }) => paths === null || pathMatcher(paths)(path));

/** An invalid file must not stop the merge that repairs it. */
function configOrDefault(objects: ObjectReader, tip: Oid): BranchConfig {
  try {
    return branchConfigAt(objects, tip);
  } catch (error) {
    if (isAgentqError(error, "pins-invalid")) return DEFAULT_CONFIG;
    throw error;
  }
}

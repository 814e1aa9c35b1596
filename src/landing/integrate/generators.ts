/** Applies the `regenerate` setting to paths. */
import type { GeneratorLookup } from "../../merge/gate/exemptions.ts";
import type { BranchConfig } from "../settings/branch-config.ts";
import { pathMatcher } from "../settings/path-patterns.ts";

export function generatorLookup({ regenerate }: BranchConfig): GeneratorLookup {
  const rules = regenerate.map(({ run, paths }) => ({ run, matches: pathMatcher(paths) }));
  return (path) => rules.find(({ matches }) => matches(path))?.run;
}

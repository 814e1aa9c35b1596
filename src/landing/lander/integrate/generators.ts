/** Applies the `regenerate` setting to paths. */
import type { GeneratorLookup } from "../../merge/gate/exemptions.ts";
import type { BranchConfig } from "../checks/branch-config.ts";
import { pathMatcher } from "../checks/path-patterns.ts";

export function generatorLookup({ regenerate }: BranchConfig): GeneratorLookup {
  const rules = regenerate.map(({ run, paths }) => ({ run, matches: pathMatcher(paths) }));
  return (path) => rules.find(({ matches }) => matches(path))?.run;
}

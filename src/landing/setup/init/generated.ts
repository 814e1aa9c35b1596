/** Replaces the CI's `git diff` after a build with an entry of `regenerate`. That needs no git, and sees new files. */
import { CONFIG_FILE, type Regenerate } from "../../settings/branch-config.ts";
import { type Command, isBuild } from "./ci/types.ts";
import { buildsInTests, checkCommand, type Checked } from "./entries.ts";
import { patternFromTop } from "./installs.ts";
import type { Project } from "./project.ts";

export interface Comparisons {
  /** The packages' commands, without the calls of `git diff` that `regenerate` replaces. */
  readonly checked: readonly Checked[];
  readonly regenerate: readonly Regenerate[];
  readonly warnings: readonly string[];
}

export function planComparisons(project: Project, packages: readonly Checked[]): Comparisons {
  const regenerate: Regenerate[] = [];
  const warnings: string[] = [];
  const checked = packages.map((one) => {
    const { found, commands } = one;
    const replaced = new Set<Command>();
    for (const [index, command] of commands.entries()) {
      const { diffs = [], comparedPaths } = command;
      if (diffs.length === 0 || !isBuild(command)) continue;
      // Every check is compared, so a later build must not write other files there.
      const later = { ...one, commands: commands.slice(index + 1) };
      const buildsAgain = later.commands.some(isBuild) || buildsInTests(project, later);
      if (comparedPaths === undefined || buildsAgain) {
        warnings.push(
          `The check \`${
            diffs[0]
          }\` needs git, and misses new files. If nobody edits the files that it compares, ` +
            `list those in "regenerate" in ${CONFIG_FILE} instead, with "compare": true.`,
        );
        continue;
      }
      regenerate.push({
        paths: comparedPaths.map((path) => patternFromTop(path, "")),
        run: checkCommand({ found, commands: commands.slice(0, index + 1).filter(isBuild) }),
        compare: true,
      });
      for (const diff of commands.slice(index + 1, index + 1 + diffs.length)) replaced.add(diff);
    }
    return { ...one, commands: commands.filter((command) => !replaced.has(command)) };
  });
  return { checked, regenerate, warnings };
}

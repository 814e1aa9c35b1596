/** Narrows `init --try` to some checks or test files. A choice that would run nothing is an error, because it would pass. */
import process from "node:process";
import { AgentqError } from "../../../../errors.ts";
import { CONFIG_FILE } from "../../../settings/branch-config.ts";
import type { Check } from "../../../settings/types.ts";
import { canProbe, isTracked } from "../../../checks/runs/failed-files.ts";
import { testFileOf } from "../../../checks/runs/failure-names.ts";

/** @throws `usage` */
export function matchingChecks<T extends Check>(checks: T[], only: string | undefined): T[] {
  if (only === undefined) return checks;
  const matching = checks.filter(({ command, rerun, name }) =>
    [command, rerun, name].some((text) => text?.includes(only))
  );
  if (matching.length > 0) return matching;
  throw new AgentqError("usage", `no check in ${CONFIG_FILE} contains ${JSON.stringify(only)}`, {
    hint: `Give --only a part of one of these: ${
      checks.map(({ command }) => JSON.stringify(command)).join(", ")
    }`,
  });
}

/**
 * The checks that a probe would run. A `rerun` needs no other check.
 * @throws `usage`
 */
export function probedChecks<T extends Check>(checks: T[]): T[] {
  if (checks.some(({ rerun }) => rerun)) return checks.filter(canProbe);
  if (checks.some(canProbe)) return checks;
  throw new AgentqError("usage", 'AGENTQ_FAILED is set, but no selected check has a "rerun"', {
    hint: `Unset it, or give the suite a "rerun" in ${CONFIG_FILE} that uses $AGENTQ_FAILED.`,
  });
}

/**
 * The test files in `AGENTQ_FAILED`, as a probe would pass them. Undefined if it is empty.
 * @param paths the files of the commit
 * @throws `usage`
 */
export function namedTests(paths: readonly string[]): string[] | undefined {
  return process.env.AGENTQ_FAILED?.match(/\S+/g)?.map((name) => {
    const file = testFileOf(name);
    if (file !== undefined && isTracked(file, paths)) return file;
    throw new AgentqError(
      "usage",
      `AGENTQ_FAILED names ${JSON.stringify(name)}, which is not a test file that a probe can run`,
      { hint: "Name files such as tests/a.test.js, or Go packages such as ./store/, or unset it." },
    );
  });
}

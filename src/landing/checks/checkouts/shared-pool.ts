/**
 * Lets the clones of one origin share their checkouts, so that a new clone need not run `setup` again. A clone chooses
 * its pool at its first run and then keeps it, whatever its environment or branch is later.
 */
import fs from "node:fs";
import { dirname, join } from "node:path";
import type { Repository } from "../../../git/repository/repository.ts";
import { nodeOs } from "../../../platform/builtins.ts";
import { writingTo } from "../../../platform/fs/durable.ts";
import { makeBelow } from "../../../platform/fs/make-below.ts";
import { hash } from "../../../platform/hash.ts";
import { checkoutsOf, type CheckoutsPlace } from "./checkouts.ts";
import type { Check } from "../../settings/types.ts";

type Clone = Pick<Repository, "commonDir">;

/** Variables that choose the tools or where they install, such as PATH, GEM_HOME, VIRTUAL_ENV and CONDA_PREFIX. */
const TOOL_VARIABLE = /(PATH|HOME|ENV|PREFIX)$/;
const CLONE_VARIABLE = /AGENTQ_REPO|WEAVE_LAND_REPO/;

/**
 * Equal for runs in which a setup has the same effect. A setup may install outside the checkout, for example into an
 * activated virtual environment, and skipping it is safe only for a run that uses the same one.
 * @returns null if the checks have no setup, so that nothing ties the caches to the commit's dependencies
 */
export function setupEnvironment(
  checks: readonly Check[],
  { commonDir }: Clone,
  env: NodeJS.ProcessEnv,
): string | null {
  if (checks[0]?.setup === undefined) return null;
  const commands = checks.flatMap((
    { command, rerun = "", setup },
  ) => [command, rerun, setup?.command ?? ""]);
  const clone = commands.some((command) => CLONE_VARIABLE.test(command)) ? commonDir : null;
  const variables = Object.keys(env).filter((name) => TOOL_VARIABLE.test(name)).sort();
  const parts = [nodeOs().hostname(), clone, variables.map((name) => [name, env[name]])];
  return hash("sha256", JSON.stringify(parts));
}

const choicePath = ({ commonDir }: Clone): string => join(commonDir, "agentq", "pool");

/** The prefix of the shared pools that this clone has chosen, or null. */
export function sharedPrefix(clone: Clone): string | null {
  try {
    const prefix = fs.readFileSync(choicePath(clone), "utf8");
    return /^[0-9a-f]{12}-$/.test(prefix) ? prefix : null;
  } catch {
    return null;
  }
}

/** The directory of the repository's checkouts, and whether other clones use it too. */
export function poolOf(
  place: CheckoutsPlace,
  repository: Clone,
  url: string,
): { path: string; isShared: boolean } {
  const prefix = place.isInState ? sharedPrefix(repository) : null;
  if (prefix === null) return { path: checkoutsOf(place, repository, url), isShared: false };
  // One user may be unable to change the files that another's checks have left.
  const origin = hash("sha256", `${process.geteuid?.()} ${url}`).slice(0, 6);
  return { path: join(place.directory, `${prefix}${origin}-shared`), isShared: true };
}

/**
 * Makes a clone that has no checkouts yet use those of the other clones with this branch and environment. Only a state
 * directory has shared pools, because its job limit bounds the number of checkouts in use.
 * @throws `io-error`
 */
export function joinSharedPool(
  place: CheckoutsPlace,
  clone: Clone,
  { url, branch, environment }: { url: string; branch: string; environment: string },
): void {
  const { path, isShared } = poolOf(place, clone, url);
  if (!place.isInState || isShared || fs.existsSync(path)) return;
  const choice = choicePath(clone);
  writingTo(choice, () => {
    makeBelow(clone.commonDir, dirname(choice));
    fs.writeFileSync(choice, `${hash("sha256", `${environment} ${branch}`).slice(0, 12)}-`);
  });
}

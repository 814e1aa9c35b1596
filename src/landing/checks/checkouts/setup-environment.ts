/**
 * Describes what a setup depends on outside its checkout. A setup may install elsewhere, for example into an activated
 * virtual environment, so another clone may skip it only if it has the same tools and sees the same files.
 */
import { nodeOs } from "../../../platform/builtins.ts";
import { mountView } from "../../../platform/fs/mount.ts";
import type { Check } from "../../settings/types.ts";
import { realPath } from "./checkouts.ts";
import { digestOf, type Traits } from "./traits.ts";

export interface SetupEnvironment {
  /** Equal for runs in which a setup has the same effect. */
  readonly digest: string;
  /** Equal for runs of one user that see the same files outside the checkout. */
  readonly machine: string;
  /** What the digest covers, and what else chooses the pool. They only explain why a setup runs again. */
  readonly traits: Traits;
}

export interface SetupPlace {
  /** The common directory of the repository that owns the checkouts. */
  readonly owner: string;
  /** The directory that contains them. */
  readonly directory: string;
  /** See `addressOf`. */
  readonly address: string;
  readonly branch: string | undefined;
  /** The owner shares its checkouts even without a setup. */
  readonly alwaysShares?: boolean;
}

/** Variables that choose the tools or where they install, such as PATH, GEM_HOME, VIRTUAL_ENV and CONDA_PREFIX. */
const TOOL_VARIABLE = /(PATH|HOME|ENV|PREFIX)$/;
/** With these, a runner names the files of one job, as in GITHUB_ENV. They choose no tool. */
const JOB_VARIABLE = /^(GITHUB|GITEA|FORGEJO)_/;
const CLONE_VARIABLE = /AGENTQ_REPO|WEAVE_LAND_REPO/;

export const ADDRESS_TRAIT = "the origin's address";

/** @returns null if the checkouts are not to be shared, as is usual without a setup */
export function setupEnvironment(
  checks: readonly Check[],
  { owner, directory, address, branch, alwaysShares }: SetupPlace,
  env: NodeJS.ProcessEnv,
): SetupEnvironment | null {
  if (checks[0]?.setup === undefined && !alwaysShares) return null;
  const namesClone = checks.some(({ command, rerun = "", setup }) =>
    [command, rerun, setup?.command ?? ""].some((one) => CLONE_VARIABLE.test(one))
  );
  const variables = Object.keys(env).filter((name) =>
    TOOL_VARIABLE.test(name) && !JOB_VARIABLE.test(name)
  ).sort();
  const machine = { "the user": digestOf(process.geteuid?.()), ...fileSystemOf(directory) };
  const traits: Traits = {
    ...machine,
    ...(namesClone && { "the path of the clone": digestOf(owner) }),
    ...Object.fromEntries(variables.map((name) => [`the variable ${name}`, digestOf(env[name])])),
  };
  return {
    digest: digestOf(traits),
    machine: digestOf(machine),
    traits: { ...traits, [ADDRESS_TRAIT]: digestOf(address), "the branch": digestOf(branch) },
  };
}

/**
 * Checkouts on the root file system move only with the rest of the machine, as in an image. Those in a volume are also
 * seen by containers that lack what the setup installed elsewhere, and such containers may have the same host name.
 */
function fileSystemOf(directory: string): Traits {
  const root = mountView("/");
  const isOnRoot = root !== undefined && root === mountView(realPath(directory));
  return {
    "the mount of the checkouts": digestOf(isOnRoot),
    ...(!isOnRoot && { "the host or container": digestOf(nodeOs().hostname(), root) }),
  };
}

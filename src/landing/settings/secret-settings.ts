/** Reads the setting `secrets` for the guard and the redactor, which must work even if `agentq.json` is invalid. */
import fs from "node:fs";
import { join } from "node:path";
import { isAgentqError } from "../../errors.ts";
import type { ObjectReader, Oid } from "../../git/types.ts";
import {
  branchConfigAt,
  CONFIG_FILE,
  DEFAULT_CONFIG,
  parseBranchConfig,
  type SecretSettings,
} from "./branch-config.ts";
import {
  NO_REQUIREMENT,
  requirementAt,
  requirementIn,
  UNKNOWN_REQUIREMENT,
} from "./read-requirement.ts";
import { isEnabled, type Requirement } from "./requires.ts";

/** The flags are the capabilities of those names in requires.ts. */
export interface GuardSettings extends SecretSettings {
  readonly extendedGuard: boolean;
  readonly agentAccidents: boolean;
  readonly strayBytecode: boolean;
}

const settingsOf = (config: Requirement & { secrets: SecretSettings }): GuardSettings => ({
  ...config.secrets,
  extendedGuard: isEnabled(config, "extendedGuard"),
  agentAccidents: isEnabled(config, "agentAccidents"),
  strayBytecode: isEnabled(config, "strayBytecode"),
});

/** Nobody knows what unreadable settings allow, and a publication cannot be undone. */
const unreadable = (requirement: Requirement): GuardSettings =>
  settingsOf({ ...requirement, secrets: { guard: "refuse", allow: [], variables: [] } });

const STRICTEST_FIRST = ["refuse", "warn", "off"] as const;

/** Combines the settings of several commits: the strictest `guard`, and all paths and names. */
export function secretSettingsAt(
  objects: ObjectReader,
  commits: readonly (Oid | null)[],
): GuardSettings {
  const all = commits.flatMap((commit) => {
    try {
      return commit === null ? [] : settingsOf(branchConfigAt(objects, commit));
    } catch (error) {
      if (isAgentqError(error, "pins-invalid")) return unreadable(requirementAt(objects, commit));
      if (isAgentqError(error)) return unreadable(UNKNOWN_REQUIREMENT);
      throw error;
    }
  });
  return {
    guard: STRICTEST_FIRST.find((mode) => all.some(({ guard }) => guard === mode)) ?? "warn",
    allow: all.flatMap(({ allow }) => allow),
    variables: [...new Set(all.flatMap(({ variables }) => variables))],
    extendedGuard: all.some(({ extendedGuard }) => extendedGuard),
    agentAccidents: all.some(({ agentAccidents }) => agentAccidents),
    strayBytecode: all.some(({ strayBytecode }) => strayBytecode),
  };
}

/** The settings in the working copy's `agentq.json`. */
export function secretSettingsIn(workTree: string): GuardSettings {
  try {
    const path = join(workTree, CONFIG_FILE);
    const isFile = fs.lstatSync(path, { throwIfNoEntry: false })?.isFile();
    return settingsOf(isFile ? parseBranchConfig(fs.readFileSync(path)) : DEFAULT_CONFIG);
  } catch {
    // The file is unreadable or invalid, which submit reports.
    const strict = unreadable(requirementIn(workTree) ?? NO_REQUIREMENT);
    // Below 0.5, the defaults leave more files out of a commit than a refusing guard does.
    return strict.extendedGuard ? strict : settingsOf(DEFAULT_CONFIG);
  }
}

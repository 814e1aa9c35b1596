/** The settings as the work tree has them, which need not have landed. */
import { join } from "node:path";
import { AgentqError, isAgentqError } from "../../../../errors.ts";
import {
  type BranchConfig,
  CONFIG_FILE,
  configProblem,
  DEFAULT_CONFIG,
  parseBranchConfig,
} from "../../../settings/branch-config.ts";
import { readFile } from "../../../setup/init/work-tree-project.ts";

/** @throws `pins-invalid` */
export function configIn(top: string): BranchConfig {
  const bytes = readFile(join(top, CONFIG_FILE));
  try {
    return bytes === null ? DEFAULT_CONFIG : parseBranchConfig(bytes);
  } catch (error) {
    if (!isAgentqError(error, "pins-invalid")) throw error;
    throw new AgentqError("pins-invalid", configProblem(error), {
      hint: `Correct ${CONFIG_FILE}, and run this again.`,
    });
  }
}

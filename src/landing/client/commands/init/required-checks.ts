/** Reads back the checks of `agentq.json` once `init` has written or kept it. */
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { spell } from "../../../../advice/spell.ts";
import { isAgentqError, orElse } from "../../../../errors.ts";
import type { Repository } from "../../../../git/repository/repository.ts";
import {
  type BranchConfig,
  CONFIG_FILE,
  configProblem,
  parseBranchConfig,
} from "../../../settings/branch-config.ts";
import type { HostedSettings } from "../../../lander/hosts/suggest.ts";
import type { InitialSettings } from "../../../setup/init/initial-settings.ts";
import type { InitDocument } from "../../../setup/init/schemas.ts";
import { readFile } from "../../../setup/init/work-tree-project.ts";

const configIn = (top: string): BranchConfig =>
  parseBranchConfig(readFile(join(top, CONFIG_FILE)) ?? Buffer.from("{}"));

/** The checks that the file has now. Warns if they are not what the user would expect. */
export function requiredChecks(
  { config }: Repository,
  top: string,
  wanted: InitialSettings,
  { check, needsApproval, isUnread }: HostedSettings,
  warnings: string[],
  leavesTestsOut: () => boolean,
): Pick<InitDocument, "checks" | "hosted"> {
  const wantedHosted = wanted.verify.find((check) => typeof check === "object" && "host" in check);
  try {
    const { verify, hosted, method, sign, warnings: ofSettings } = configIn(top);
    warnings.push(...ofSettings);
    if (method === "squash" && !sign && config.getBoolean("commit.gpgSign")) {
      warnings.push(
        `You sign your commits, but a squash drops their signatures. In ${CONFIG_FILE}, set "sign": true to sign what lands, or "method": "merge" to keep your commits.`,
      );
    }
    if (hosted) {
      const checks = [...new Set([...hosted.checks, ...check?.checks ?? []])];
      if (wantedHosted && checks.length + verify.length === 0) {
        warnings.push(
          "No job is required by name, and there is no local check. The host's CI must pass on each pull request, " +
            `so without CI, nothing lands. In that case, add a test command to "verify" in ${CONFIG_FILE}, or ` +
            'add "notExpected": ["any CI"] beside "host" to land changes unchecked.',
        );
      }
      return {
        checks: [...verify],
        hosted: {
          host: hosted.host,
          checks,
          ...(hosted.expected && { expected: [...hosted.expected] }),
          ...(needsApproval && { needsApproval }),
        },
      };
    }
    if (wantedHosted && !isUnread) {
      const why = check ? "The branch is protected." : "A landed pull request may stay open.";
      warnings.push(`${why} Add ${JSON.stringify(wantedHosted)} to "verify" in ${CONFIG_FILE}.`);
    } else if (verify.length === 0 && wanted.verify.length === 0) {
      const advice = leavesTestsOut()
        ? "The tests were left out, so changes will land unchecked. To add them with the services and variables that they need"
        : "No test command was found, so changes will land unchecked. To add one";
      warnings.push(`${advice}, run: ${spell("init", { verifyCmd: "COMMAND" })}`);
    } else if (verify.length === 0) {
      warnings.push(
        `${CONFIG_FILE} has no required checks. Add these settings: ${JSON.stringify(wanted)}`,
      );
    }
    return { checks: [...verify] };
  } catch (error) {
    if (!isAgentqError(error, "pins-invalid")) throw error;
    warnings.push(configProblem(error));
    return { checks: [] };
  }
}

/** The command of the file's `setup`, if the file is valid and has one. */
export function storedSetup(top: string): string | undefined {
  return orElse(undefined, () => configIn(top).setup?.run, "pins-invalid");
}

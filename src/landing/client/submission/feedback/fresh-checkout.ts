/** Explains a `--verify-cmd` that has failed where no `setup` installs the project's dependencies. */
import { shellWord } from "../../../../advice/shell-word.ts";
import type { Oid } from "../../../../git/types.ts";
import type { Context } from "../../call/context.ts";
import { ignoredPaths } from "../../../checks/checkouts/ignored-paths.ts";
import { WHERE_CHECKS_RUN } from "../../../settings/rules-advice.ts";
import { detectSettings } from "../../../setup/init/detect.ts";
import { type Project, subfolder } from "../../../setup/init/project.ts";
import { projectIn } from "../../../setup/init/work-tree-project.ts";
import { orElse } from "../../../clone/tasks/holdings.ts";
import { configAt } from "../prepare/advice.ts";
import { unnamedSubfolder } from "../prepare/check-place.ts";

/**
 * Returns the check with the install that `init` would choose. If there is none, it prints where checks run.
 * @param commits the tip and the candidate, whose settings applied to the run
 * @param options.isQuiet it prints nothing
 */
export async function explainFailedCheck(
  context: Context,
  verifyCmd: string,
  commits: readonly (Oid | null)[],
  { isQuiet = false } = {},
): Promise<string | null> {
  const clone = context.repository();
  for (const commit of commits) {
    const config = commit === null ? null : await configAt(clone.objects, commit);
    if (config?.setup || config?.verify.includes(verifyCmd)) return null;
  }
  const top = clone.workTree;
  const installing = top === null ? null : orElse(null, () => {
    const project = projectIn(top, ignoredPaths(clone, top));
    return withInstall(project, verifyCmd, unnamedSubfolder(top, verifyCmd));
  });
  if (installing === null && !isQuiet) context.progress.line(`hint: ${WHERE_CHECKS_RUN}`);
  return installing;
}

/**
 * Null if there is nothing to install, or the command does that itself.
 * @param folder where the user is. If it is a package, the command was meant for it.
 */
export function withInstall(
  project: Project,
  verifyCmd: string,
  folder: string | null,
): string | null {
  if (/\s(ci|i|install|sync)(\s|;|&|$)/.test(verifyCmd.replace(/\brun \S+/g, ""))) return null;
  const isPackage = folder !== null && detectSettings(subfolder(project, folder), verifyCmd).setup;
  const meant = isPackage ? `cd ${shellWord(`./${folder}`)} && ${verifyCmd}` : verifyCmd;
  const { setup, verify: [check] } = detectSettings(project, meant);
  if (!setup || !check || verifyCmd.includes(setup.run)) return null;
  // After `&&`, the later parts of a list would run even if the install had failed.
  const isList = /[;|&\n]/.test(check.run.replaceAll("&&", ""));
  return `${setup.run}${isList ? " || exit; " : " && "}${check.run}`;
}

/** Explains a `--verify-cmd` that has failed where no setting installs the project's dependencies. */
import { shellWord } from "../../../../advice/shell-word.ts";
import { orElse } from "../../../../errors.ts";
import type { Oid } from "../../../../git/types.ts";
import type { Context } from "../../call/context.ts";
import { ignoredPaths } from "../../../checks/checkouts/ignored-paths.ts";
import { WHERE_CHECKS_RUN } from "../../../settings/rules-advice.ts";
import { type Install, parseInstall } from "../../../settings/install.ts";
import { commandLine, inFolder } from "../../../setup/init/ecosystems/ecosystem.ts";
import { readCommands } from "../../../setup/init/shell.ts";
import { detectSettings } from "../../../setup/init/detect.ts";
import { joinPath, type Project, subfolder } from "../../../setup/init/project.ts";
import { projectIn } from "../../../setup/init/work-tree-project.ts";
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
  const isPackage = folder !== null &&
    installsFor(subfolder(project, folder), verifyCmd).length > 0;
  const meant = isPackage ? `cd ${shellWord(`./${folder}`)} && ${verifyCmd}` : verifyCmd;
  const installs = installsFor(project, meant);
  if (installs.length === 0 || installs.some(({ text }) => verifyCmd.includes(text))) return null;
  const steps = [
    ...installs.map((one) => inFolder(one.folder, byItself(one))),
    ...new Set(installs.flatMap((one) => activation(one, meant))),
  ];
  // After `&&`, the later parts of a list would run even if the install had failed.
  const isList = /[;|&\n]/.test(meant.replaceAll("&&", ""));
  return `${steps.join(" && ")}${isList ? " || exit; " : " && "}${meant}`;
}

/** Go and Deno fetch what they need by themselves. */
const installsFor = (project: Project, verifyCmd: string): Install[] =>
  [detectSettings(project, verifyCmd).install ?? []].flat().map(parseInstall)
    .flatMap((one) => "problem" in one || /^(go|deno)$/.test(one.manager) ? [] : [one]);

/** Only the setting `install` makes a Python environment for its commands. */
function byItself({ manager, command }: Install): string {
  if (manager === "pip") return `python3 -m venv .venv && .venv/bin/${command}`;
  if (manager === "uv pip") return `${command} -p .venv`;
  if (manager !== "poetry") return command;
  return `env -u VIRTUAL_ENV -u CONDA_PREFIX POETRY_VIRTUALENVS_IN_PROJECT=true ${command}`;
}

/** What makes the command find the installed programs. */
function activation({ manager, folder }: Install, verifyCmd: string): string[] {
  const path = (name: string) => commandLine([joinPath(folder.replace(/^-/, "./-"), name)]);
  if (/^(pip|uv|poetry)$/.test(manager)) return [`. ${path(".venv/bin/activate")}`];
  const isNode = (program = "") => /^(npm|npx|pnpm|yarn|bunx?)$/.test(program);
  const needsPath = isNode(manager) &&
    readCommands(verifyCmd).some(({ words: [program] }) => program !== "cd" && !isNode(program));
  return needsPath ? [`export PATH="$PWD"/${path("node_modules/.bin")}:"$PATH"`] : [];
}

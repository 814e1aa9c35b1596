/** Points a shell at the right `.venv`, whatever the machine's own variables say. */
import { existsSync } from "node:fs";
import { delimiter, join, posix } from "node:path";
import process from "node:process";
import type { Env } from "../../../git/config/config-sources.ts";
import { shellWord } from "../../../platform/process/shell-word.ts";
import type { Install } from "../../settings/install.ts";
import type { Manager } from "../../settings/managers.ts";
import { offlineFallback } from "./python-uv-calls.ts";

export const PYTHON_MANAGERS: readonly Manager[] = ["uv", "uv pip", "poetry", "pip"];

/** With these, an image chooses other packages than the CI gets, or another place for them. */
const IMAGE_VARIABLES = [
  ...["UV_FROZEN", "UV_LOCKED", "UV_NO_SYNC", "UV_NO_DEV", "UV_NO_DEFAULT_GROUPS", "UV_NO_GROUP"],
  ...["UV_NO_EDITABLE", "UV_PROJECT_ENVIRONMENT", "UV_SYSTEM_PYTHON"],
  ...["PIP_USER", "PIP_TARGET", "PIP_PREFIX", "PIP_ROOT", "PIP_PYTHON"],
];

/**
 * uv must copy from its cache. Through a hard link, a check that edits a package would edit every later installation.
 * @param folder the one that has the `.venv`, as seen from the shell's
 * @param isLast whether the machine's programs come before those of the environment
 */
export const activate = (folder: string, isLast = false): string =>
  `unset ${IMAGE_VARIABLES.join(" ")}; export UV_LINK_MODE=copy VIRTUAL_ENV="$PWD"/${
    shellWord(posix.join(folder, ".venv"))
  }; ` +
  `export PATH="${isLast ? "$PATH:$VIRTUAL_ENV/bin" : "$VIRTUAL_ENV/bin:$PATH"}"; `;

/** What {@link activate} does for a check at `top`, as changes to this process's variables. None without a `.venv`. */
export function activeVariables(top: string, installs: readonly Install[] = []): Env {
  const venv = join(top, environmentOf("", installs).folder ?? "", ".venv");
  if (!existsSync(join(venv, "bin"))) return {};
  return {
    ...Object.fromEntries(IMAGE_VARIABLES.map((name) => [name, undefined])),
    UV_LINK_MODE: "copy",
    VIRTUAL_ENV: venv,
    PATH: [join(venv, "bin"), process.env.PATH].filter(Boolean).join(delimiter),
  };
}

/** A check gets the innermost Python environment around its folder, or else the only one. */
export function environmentOf(
  command: string,
  installs: readonly Install[],
): { folder: string | undefined; isLast: boolean } {
  const ofPython = installs.filter(({ manager }) => PYTHON_MANAGERS.includes(manager));
  const folders = [...new Set(ofPython.map(({ folder }) => folder))];
  const around = folders.filter((one) => one === "" || startOf(command).startsWith(`${one}/`));
  if (around.length > 0 || folders.length !== 1) {
    return { folder: around.sort().at(-1), isLast: false };
  }
  // In a CI, uv and Poetry leave a command outside their folder with the machine's Python and its packages.
  const isLast = ofPython.some(({ manager }) => manager === "uv" || manager === "poetry");
  return { folder: folders[0], isLast };
}

/** What a check's shell runs first. */
export function activationFor(command: string, installs: readonly Install[] = []): string {
  const { folder, isLast } = environmentOf(command, installs);
  if (folder === undefined) return offlineFallback(command);
  const mayBeMember = folder !== "" &&
    installs.some((one) => one.folder === folder && one.manager === "uv");
  // A member of a workspace has no lock file, and uv would use the environment of the workspace's root.
  const ofMember = `test -e ${shellWord(`./${folder}/uv.lock`)} || ` +
    'export UV_PROJECT_ENVIRONMENT="$VIRTUAL_ENV"; ';
  return activate(folder, isLast) + (mayBeMember ? ofMember : "") + offlineFallback(command);
}

/** The folder to which a command changes first, with a final slash. */
function startOf(command: string): string {
  const [, ...spellings] =
    /^[({\s]*cd +(?:-- +)?(?:'([^']*)'|"([^"]*)"|([^\s;&|]+))/.exec(command) ?? [];
  return posix.join(spellings.find((one) => one !== undefined) ?? ".", "/");
}

/** The scripts of a JavaScript project that its own install runs. They may read any source, so each run repeats them. */
import { posix } from "node:path";
import { reachedText } from "../reach.ts";
import type { Workspace } from "./javascript-workspace.ts";

/** In the order in which they run. */
const INSTALL_SCRIPTS = ["preinstall", "install", "postinstall", "prepublish", "prepare"];
/** Install scripts that read none of the project's sources. */
const BUILDS_NOTHING =
  /^(npx )?(husky( install)?|simple-git-hooks|lefthook install|patch-package|only-allow \w+)?( \|\| true)?$/;

const hasScript = ({ manifests }: Workspace, folder: string, name: string): boolean =>
  !BUILDS_NOTHING.test(manifests.get(folder)!.scripts[name] ?? "");

/** Whether the install does work on the package's sources that no `run` command repeats. */
function isInseparable(workspace: Workspace, folder: string): boolean {
  const { dependencies, devDependencies } = workspace.manifests.get(folder)!;
  return hasScript(workspace, folder, "install") ||
    workspace.files.has(posix.join(folder, "binding.gyp")) ||
    // A `file:` dependency may be copied into node_modules.
    Object.values({ ...dependencies, ...devDependencies }).some((from) => from.startsWith("file:"));
}

export function installBuilds(workspace: Workspace): boolean {
  return ["", ...workspace.members].some((folder) =>
    isInseparable(workspace, folder) ||
    INSTALL_SCRIPTS.some((name) => hasScript(workspace, folder, name))
  );
}

/** A script that edits the dependencies, or keeps its state among them, needs a fresh installation. */
const TOUCHES_DEPENDENCIES = /patch|node_modules/;
/** `node scripts/fix.js`, `./fix.sh` */
const RUNS_FILE = /\.(?:[cm]?[jt]s|sh|py)\b|\bnode /;

/**
 * The commands that run the scripts again. Null if only a whole install does that. So it is for the scripts of members,
 * after which the manager links their programs.
 */
export function installScripts(workspace: Workspace, isModernYarn: boolean): string[] | null {
  const { files, manager, members } = workspace;
  const builds = (folder: string): boolean =>
    INSTALL_SCRIPTS.some((name) => hasScript(workspace, folder, name));
  if (["", ...members].some((folder) => isInseparable(workspace, folder))) return null;
  if (members.some(builds) || /^ *ignore-scripts *= *true/m.test(files.read(".npmrc"))) return null;
  const runsPrepublish = manager === "npm" || manager === "yarn";
  const names =
    (manager === "yarn" && isModernYarn
      ? ["preinstall", "postinstall"]
      : INSTALL_SCRIPTS.filter((name) => name !== "prepublish" || runsPrepublish))
      .filter((name) => hasScript(workspace, "", name));
  const isRepeatable = (name: string): boolean => {
    const text = reachedText(files, `${manager} run ${name}`);
    return !TOUCHES_DEPENDENCIES.test(text) && !(name.endsWith("install") && RUNS_FILE.test(text));
  };
  const keepsBuildState = files.list("").some((name) =>
    name.startsWith("tsconfig") && /"tsBuildInfoFile".*node_modules/.test(files.read(name))
  );
  if (keepsBuildState || !names.every(isRepeatable)) return null;
  // A task can remove a script. Yarn has no --if-present.
  return names.map((name) =>
    manager === "yarn"
      ? `(! grep -q '"${name}" *:' package.json || yarn run ${name})`
      : `${manager} run --if-present ${name}`
  );
}
